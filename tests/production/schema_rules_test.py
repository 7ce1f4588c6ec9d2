"""The schema registry accepts safe changes and rejects breaking ones."""

import itertools
import json
import unittest

from clients import CallError
from production import ProductionTest

NUMBERS = itertools.count()


def avro(**fields):
    listed = [{"name": name, **rest} for name, rest in fields.items()]
    return json.dumps({"type": "record", "name": "Order", "fields": listed})


def price(precision, scale):
    decimal = {"logicalType": "decimal", "precision": precision, "scale": scale}
    return avro(price={"type": {"type": "bytes", **decimal}})


def closed(*names, **keywords):
    properties = {name: {"type": "string"} for name in names}
    schema = {"type": "object", "properties": properties, **keywords}
    return json.dumps({**schema, "additionalProperties": False})


def behind_all_of(id_type):
    base = {"properties": {"id": {"type": id_type}}}
    reference = {"$ref": "#/definitions/base"}
    return json.dumps({"allOf": [reference], "definitions": {"base": base}})


def proto(body):
    return f'syntax = "proto3"; message Order {{ {body} }}'


class SchemaRulesTest(ProductionTest):
    def create(self, data_format, definition):
        """Creates a schema with the default compatibility, BACKWARD."""
        name = f"schema-{next(NUMBERS)}"
        options = ("--format", data_format, "--definition", definition)
        self.root.text("schema create", name, *options)
        return name

    def register(self, name, definition):
        added = self.root.cli("schema register", name, "--definition", definition)
        return added["VersionNumber"]

    def assert_rejects(self, name, definition, reason):
        """The command and the Glue API give the reason, and store nothing."""
        before = self.root.cli("schema show", name)
        with self.assertRaisesRegex(CallError, f"(?s)InvalidArgument.*{reason}"):
            self.register(name, definition)
        with self.assertRaisesRegex(CallError, f"^InvalidInputException.*{reason}"):
            self.root.aws(
                "glue:RegisterSchemaVersion",
                SchemaId={"RegistryName": "default-registry", "SchemaName": name},
                SchemaDefinition=definition,
            )
        self.assertEqual(self.root.cli("schema show", name), before)

    def assert_is_invalid(self, data_format, definition, reason):
        with self.assertRaisesRegex(CallError, reason):
            self.create(data_format, definition)
        checked = self.root.aws(
            "glue:CheckSchemaVersionValidity",
            DataFormat=data_format,
            SchemaDefinition=definition,
        )
        self.assertFalse(checked["Valid"])
        self.assertRegex(checked["Error"], reason)

    def test_a_closed_json_schema_gets_new_versions(self):
        name = self.create("JSON", closed("id"))
        self.assertEqual(self.register(name, closed("id", description="New.")), 2)
        self.assertEqual(self.register(name, closed("id", "note")), 3)
        self.assert_rejects(name, closed("note"), r"\$\.id may be present")

    def test_a_type_change_behind_all_of_and_a_reference_is_rejected(self):
        name = self.create("JSON", behind_all_of("integer"))
        self.assert_rejects(name, behind_all_of("string"), r"\$\.id may be an integer")
        self.assertEqual(self.register(name, behind_all_of("number")), 2)

    def test_an_avro_decimal_keeps_its_scale(self):
        name = self.create("AVRO", price(9, 2))
        self.assert_rejects(name, price(9, 4), r"misread as decimal\(9, 4\)")
        self.assertEqual(self.register(name, price(12, 2)), 2)

    def test_an_avro_default_must_fit_its_type(self):
        name = self.create("AVRO", avro())
        wrong = avro(note={"type": "string", "default": None})
        self.assert_rejects(name, wrong, "default of Order.note is null")
        self.assert_is_invalid("AVRO", wrong, "default of Order.note is null")
        right = avro(note={"type": ["null", "string"], "default": None})
        self.assertEqual(self.register(name, right), 2)

    def test_two_protobuf_fields_cannot_move_into_a_oneof(self):
        fields = "string card = 1; string iban = 2;"
        name = self.create("PROTOBUF", proto(fields))
        self.assert_rejects(name, proto(f"oneof pay {{ {fields} }}"), "both be set")

    def test_a_protobuf_map_can_be_renamed_and_removed(self):
        name = self.create("PROTOBUF", proto("map<string, int32> tags = 1;"))
        self.assertEqual(self.register(name, proto("map<string, int32> marks = 1;")), 2)
        self.assertEqual(self.register(name, proto("reserved 1;")), 3)

    def test_a_protobuf_field_number_cannot_be_used_twice(self):
        twice = proto("int32 id = 1; string note = 1;")
        self.assert_is_invalid("PROTOBUF", twice, "number 1 has already been used")


if __name__ == "__main__":
    unittest.main()
