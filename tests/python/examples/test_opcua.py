"""Tests examples/opcua against an asyncua server with the OPC Foundation's model of kitchen equipment."""

import logging
import os
import sys

from asyncua import ua
from asyncua.sync import Server
from support import HOST, Case, find_port, wait_until


class OpcUa(Case):
    @classmethod
    def setUpClass(cls):
        logging.getLogger("asyncua").setLevel(logging.ERROR)
        server, cls.endpoint = Server(), f"opc.tcp://{HOST}:{find_port()}"
        cls.addClassCleanup(server.stop)
        server.set_endpoint(cls.endpoint)
        # Strict mode rejects some nodes of these models, because it can't find their parents.
        for model in ("Opc.Ua.Di", "Opc.Ua.CommercialKitchenEquipment"):
            server.import_xml(f"{sys.prefix}/node_modules/node-opcua-nodesets/nodesets/{model}.NodeSet2.xml", strict_mode=False)
        namespace = server.get_namespace_index("http://opcfoundation.org/UA/CommercialKitchenEquipment/")
        chamber_type = server.get_node(ua.NodeId(1012, namespace))
        chamber = server.nodes.objects.add_object_with_id(
            ua.NodeId.from_string("ns=1;s=Chamber_1"), ua.QualifiedName("Chamber_1", namespace), chamber_type.nodeid
        )
        # The model has a placeholder, which each oven replaces with its numbered sensors.
        placeholder = next(it for it in chamber_type.get_children() if it.read_browse_name().Name == "ActualChamberTemperature_<No.>")
        name = placeholder.read_browse_name().Name.replace("<No.>", "1")
        cls.temperature = chamber.add_variable(namespace, name, 20.0, placeholder.read_data_type_as_variant_type())
        cls.unit = cls.temperature.add_property_with_id(
            ua.NodeId.from_string("ns=1;s=Unit"), ua.QualifiedName("EngineeringUnits", 0), ua.Variant.from_python(ua.EUInformation())
        )
        server.start()

    def setUp(self):
        self.set_temperature(315.7)
        self.open_kitchen()
        self.start_adapter("--file", "examples/opcua/cell.toml", env=os.environ | {"OVEN_URL": self.endpoint})
        wait_until(lambda: self.find_device("oven1").get("up"))

    def set_temperature(self, degrees, unit=b"CEL"):
        self.unit.write_value(ua.EUInformation(UnitId=int.from_bytes(unit, "big")))
        self.temperature.write_value(degrees, ua.VariantType.Float)

    def test_fahrenheit_is_converted(self):
        self.set_temperature(300.0, b"FAH")
        wait_until(lambda: not self.find_device("oven1")["up"])
        self.set_temperature(600.8, b"FAH")
        self.cook()
        self.assertIn("316.0", str(self.get("food-safety")))

    def test_hot_oven_bakes_and_records_temperature(self):
        self.cook()
        self.assertIn("315.7", str(self.get("food-safety")))

    def test_cold_oven_is_unavailable_until_hot(self):
        self.set_temperature(150.0)
        wait_until(lambda: not self.find_device("oven1")["up"])
        self.set_temperature(300.0)
        self.cook()

    def test_oven_cooling_during_bake_fails_attempt(self):
        recipe = self.get("recipes/margherita")
        del recipe["id"], recipe["version"]
        self.kitchen.request("PUT", "/v1/recipes/margherita", recipe | {"bake_ms": 8000})
        self.order()
        wait_until(lambda: self.kitchen.get_order("table-1")["pizzas"][0]["state"] == "BAKING")
        self.set_temperature(20.0)
        self.wait_for_outcome("TOO_COLD")
