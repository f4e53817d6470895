"""
Goal: the generator rejects a result key that existing programs would send back as a parameter.
Method: adds keys, parameters and methods to the real description, and generates the sources in memory.
"""

import unittest
from unittest import mock

import feedback
import programs
import sources
from description import ERRORS, RESULTS, Description, Key, Type


class Feedback(unittest.TestCase):
    def setUp(self) -> None:
        self.description, self.tables = Description(RESULTS, ERRORS), programs.tables()

    def add_key(self, record: str, name: str) -> None:
        self.description.records[record].keys.append(Key(name, True, Type("name", "int"), 1, "New."))

    def assert_rejected(self, message: str) -> None:
        with self.assertRaisesRegex(ValueError, message):
            sources.files(self.description, self.tables)

    def test_the_start_of_a_consumer_is_allowed_only_because_it_is_released(self) -> None:
        with mock.patch.object(feedback, "RELEASED", feedback.RELEASED - {"Consumer.from_seq"}):
            self.assert_rejected("`Consumer.from_seq` would feed back into `consumer.put`")

    def test_a_new_key_with_the_name_of_a_parameter_is_rejected(self) -> None:
        self.add_key("Resource", "expect_capacity")
        self.assert_rejected("`Resource.expect_capacity` would feed back into `resource.put`")

    def test_a_new_parameter_with_the_name_of_a_key_is_rejected(self) -> None:
        put = next(one for one in self.tables["methods"] if one["name"] == "consumer.put")
        put["params"].append({"name": "stopped"})
        self.assert_rejected("`Consumer.stopped` would feed back into `consumer.put`")

    def test_a_new_kind_of_object_must_be_listed(self) -> None:
        self.tables["methods"].append({"name": "schedule.put", "params": []})
        self.assert_rejected("`schedule.put` stores an object")

    def test_another_key_is_accepted(self) -> None:
        self.add_key("Consumer", "resets")
        self.assertIn("Resets int64", "".join(sources.files(self.description, self.tables).values()))
