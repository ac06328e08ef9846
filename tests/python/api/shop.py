"""Orders with the clients that OpenAPI Generator makes from the shop's documents: shop.py TOOLS PROGRAM.

TOOLS is the directory that contains the generator and the clients' libraries, in bin/ and node_modules/.bin/.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "page"))
from kitchen import Kitchen, request
from servers import run_chain

PYTHON = """
import sys
from openapi_client import ApiClient, Configuration, EditBody, OrdersApi, {body} as Body
url, token, order, time = sys.argv[1:]
orders = OrdersApi(ApiClient(Configuration(host=url, access_token=token)))
orders.show_menu()
orders.place_order(order, Body.from_dict({{"items": ["margherita"], "ready_at": time, {pickup}}}))
orders.edit_order(order, EditBody.from_dict({{"note": "ring twice"}}))
assert orders.show_order(order).destination == "pickup"
"""
TYPESCRIPT = """
import {{ Configuration, OrdersApi }} from "./index";
declare const process: {{ argv: string[] }};
const [basePath, accessToken, id, time] = process.argv.slice(2);
const orders = new OrdersApi(new Configuration({{ basePath, accessToken }}));
orders.placeOrder({{ id, {parameter}: {{ items: ["margherita"], readyAt: new Date(time), {pickup} }} }})
    .then(() => orders.editOrder({{ id, editBody: {{ note: "ring twice" }} }}));
"""


def run(*command, folder):
    subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL if "generate" in command else None)


def build_clients(document, folder, pickup):
    """Returns the command of each client."""
    (folder / "shop.json").write_text(json.dumps(document))
    content = document["paths"]["/v1/orders/{id}"]["put"]["requestBody"]["content"]
    body = content["application/json"]["schema"]["$ref"].split("/")[-1]
    for generator in ("python", "typescript-fetch"):
        run("openapi-generator-cli", "generate", "-i", "shop.json", "-g", generator, "-o", generator, folder=folder)
    (folder / "python/main.py").write_text(PYTHON.format(body=body, pickup=pickup))
    typescript = TYPESCRIPT.format(parameter=body[0].lower() + body[1:], pickup=pickup)
    (folder / "typescript-fetch/main.ts").write_text(typescript)
    run("tsc", "--strict", "--target", "es2022", "--module", "commonjs", "typescript-fetch/main.ts", folder=folder)
    return {"python": ["python3", "python/main.py"], "typescript": ["node", "typescript-fetch/main.js"]}


def check_api(url, token, tools, pickup):
    """`pickup` has the fields of a pickup, in the syntax that both languages share."""
    ready_at = datetime.now(UTC).replace(microsecond=0) + timedelta(hours=2)
    with tempfile.TemporaryDirectory(dir=tools) as folder:
        clients = build_clients(request(f"{url}/openapi.json?audience=shop"), Path(folder), pickup)
        for name, command in clients.items():
            run(*command, url, token, name, ready_at.isoformat(), folder=folder)
            deadline = time.monotonic() + 60
            while (order := request(f"{url}/v1/orders/{name}", token=token)).get("note") != "ring twice":
                assert time.monotonic() < deadline, order
                time.sleep(0.1)
            assert order["scheduled"], order
            assert datetime.fromisoformat(order["promised_at"]) > ready_at - timedelta(minutes=1), order
            print(f"{name}: the order has its new note, and its old time")


if __name__ == "__main__":
    tools, program = map(os.path.abspath, sys.argv[1:])
    os.environ["PATH"] = f"{tools}/bin:{tools}/node_modules/.bin:{os.environ['PATH']}"
    with Kitchen(program, orders=0) as kitchen:
        check_api(kitchen.apis[1], kitchen.add_token("shop", "shop"), tools, '"destination": "pickup"')
    with run_chain(program) as chain:
        check_api(chain.url, chain.token, tools, '"destination": "pickup", "kitchen": "kitchen1"')
