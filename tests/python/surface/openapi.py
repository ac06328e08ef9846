"""Lists what an OpenAPI document promises to clients: routes, parameters, statuses, and the fields of all bodies.

Facts name a field by its path from the route, so renaming or splitting a schema changes nothing.
"""

import json
import re


def list_operations(document):
    for path, methods in document["paths"].items():
        # The document of 0.1.0 also lists the files of the web page, which only that page uses.
        if not path.endswith((".css", ".js")):
            yield from ((method.upper(), path, operation) for method, operation in methods.items())


def list_facts(server, document):
    yield from (
        f"problem {server} {word}" for word in re.findall(r"urn:brigade:problem:([a-z-]+)", json.dumps(document))
    )
    for method, path, operation in list_operations(document):
        route = f"{server} {method} {path}"
        yield f"route {route}"
        yield f"operation {route} {operation['operationId']}"
        for parameter in operation.get("parameters", []):
            name = f"{route} {parameter['in']}:{parameter['name']}"
            yield from describe(document, "request", name, parameter.get("schema", {}))
            if parameter.get("required"):
                yield f"required request {name} in route {route}"
        for media, content in operation.get("requestBody", {}).get("content", {}).items():
            yield from describe(document, "request", f"{route} {media} $", content.get("schema", {}))
        for status, response in operation["responses"].items():
            yield from describe_response(document, f"{route} {status}", resolve(document, response), status)


def describe_response(document, name, response, status):
    # Clients can't rely on getting a particular error. All errors have the same fields, which are listed once.
    if not status.startswith("2"):
        name = f"{name.split()[0]} error"
    for header in response.get("headers", {}):
        yield f"response {name} header:{header.lower()}"
    for media, content in response.get("content", {}).items():
        if status.startswith("2") or "problem" in media:
            yield from describe(document, "response", f"{name} {media} $", content.get("schema", {}))


def resolve(document, node):
    while "$ref" in node:
        kind, name = node["$ref"].split("/")[-2:]
        node = document["components"][kind][name]
    return node


def list_forms(document, schema):
    """Returns the alternatives of a schema, each without references and with its `allOf` parts merged."""
    schema = resolve(document, schema)
    if alternatives := schema.get("oneOf") or schema.get("anyOf"):
        return [form for alternative in alternatives for form in list_forms(document, alternative)]
    forms = [schema]
    for part in schema.get("allOf", []):
        forms = [merge(form, other) for form in forms for other in list_forms(document, part)]
    return forms


def merge(first, second):
    properties = first.get("properties", {}) | second.get("properties", {})
    return (
        first | second | {"properties": properties, "required": first.get("required", []) + second.get("required", [])}
    )


def list_types(form):
    kinds = form.get("type", "any")
    return [kinds] if isinstance(kinds, str) else kinds


def describe(document, side, name, *schemas):
    """Yields the facts of a value that matches any of the schemas."""
    forms = [form for schema in schemas for form in list_forms(document, schema)]
    kinds = sorted({kind for form in forms for kind in list_types(form)})
    yield f"{side} {name}"
    # A request may accept more types than before, but a response may not return any other.
    if side == "request":
        yield from (f"request {name}: accepts {kind}" for kind in kinds)
    elif "any" not in kinds:
        yield f"response {name}: {' or '.join(kinds)}"
    words = [word for form in forms for word in form.get("enum", []) if not str(word).startswith("urn:")]
    yield from (f"{side} {name} = {word}" for word in words)
    objects = [form for form in forms if "object" in list_types(form)]
    for field in {field for form in objects for field in form.get("properties", {})}:
        fields = [form["properties"][field] for form in objects if field in form.get("properties", {})]
        yield from describe(document, side, f"{name}.{field}", *fields)
        if all(field in form.get("required", []) for form in objects):
            always = f"response {name}.{field} is always present"
            yield always if side == "response" else f"required request {name}.{field} in request {name}: accepts object"
    for keyword, suffix in [("items", "[]"), ("additionalProperties", ".*")]:
        if inner := [form[keyword] for form in forms if isinstance(form.get(keyword), dict)]:
            yield from describe(document, side, name + suffix, *inner)
