"""Recipes with the times that a test needs."""


def copy_recipe(kitchen, name, **changes):
    """Saves the margherita's recipe under `name`, with changes."""
    recipe = kitchen.get("/v1/recipes/margherita")
    del recipe["id"], recipe["version"]
    kitchen.put(f"/v1/recipes/{name}", recipe | changes)


def add_allergen_dishes(kitchen):
    """Adds a pizza with nuts in its toppings, one that may contain nuts, a side with nuts, and an unconfirmed pizza."""
    options = {
        "walnuts": {"title": "Walnuts", "allergens": ["nuts"]},
        "pesto": {"title": "Pesto", "allergens": ["milk", "nuts"]},
        "basil": {"title": "Basil", "allergens": []},
    }
    traces = {"may_contain": {"nuts": []}}
    details = {"walnuts": {"contains": {"nuts": ["walnuts"]}}, "pesto": traces}
    roma = {"allergen_details": {"contains": {"gluten": ["wheat"]}}, "option_allergen_details": details}
    copy_recipe(kitchen, "roma", title="Roma", allergens=["gluten", "milk"], options=options, **roma)
    copy_recipe(kitchen, "bianca", title="Bianca", allergens=["gluten", "nuts"], allergen_details=traces)
    capers = {"capers": {"title": "Capers", "allergens": ["mustard"]}}
    copy_recipe(kitchen, "verde", title="Verde", allergens=["celery"], options=capers, allergens_unconfirmed=True)
    kitchen.put("/v1/recipes/brownie", {"kind": "side", "title": "Brownie", "allergens": ["eggs", "nuts"]})


def change_recipe(kitchen, name, **changes):
    recipe = kitchen.get(f"/v1/recipes/{name}")
    del recipe["id"], recipe["version"]
    kitchen.put(f"/v1/recipes/{name}", recipe | changes)


def forget_law(kitchen):
    """Makes the menu one whose owner has not been asked for its law."""
    document = kitchen.get("/v1/menu/document")
    for dish in document["menu"]["dishes"].values():
        dish["allergen_law"] = None
    kitchen.put("/v1/menu/document", {"revision": document["revision"], "menu": document["menu"]})
