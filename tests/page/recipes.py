"""Recipes with the times that a test needs."""


def copy_recipe(kitchen, name, **changes):
    """Saves the margherita's recipe under `name`, with changes."""
    recipe = kitchen.get("/v1/recipes/margherita")
    del recipe["id"], recipe["version"]
    kitchen.put(f"/v1/recipes/{name}", recipe | changes)
