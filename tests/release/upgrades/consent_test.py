"""
Goal: during a rolling upgrade, quorderctl stops at the hazards of an upload, but nodes refuse no program
of the last release. They begin to refuse with `cluster upgrade`.
Method: upload and hold with the last release, with this build at its level, and after the upgrade.
"""

from harness import BUILD, Refused
from release import updates

pytestmark = updates.MARKS

CART = ("{{machine: cart, version: {}, keep: {}m, initial: DONE, states: {{DONE: {{final: true}}}},"
        " events: {{}}}}")


class Consent(updates.Updates):
    def put(self, version, *words, status=0):
        path = self.cluster.directory / "cart.yaml"
        path.write_text(CART.format(version, 1000 - version))
        self.ctl("machine", "put", path, *words, status=status)

    def test_nodes_refuse_from_the_upgrade_on(self):
        call = self.cluster.at(1).call
        call("machine.put", source=CART.format(1, 999))
        call("order.create", id="c-1", machine="cart")
        self.put(2, status=4)
        self.put(2, "--accept", "retention,minutes")
        for n in self.cluster.all():
            self.restart_with(n, BUILD)
        call("machine.put", source=CART.format(3, 997))
        call("machine.put", source=CART.format(4, 996), accept=["retention", "minutes"])
        call("keep.hold", name="law")
        call("keep.hold", name="law", machine="cart")
        self.upgrade()
        self.put(4)
        call("keep.hold", name="law")
        for method, params in [("machine.put", {"source": CART.format(5, 995)}),
                               ("keep.hold", {"name": "law", "machine": "cart"})]:
            with self.assertRaisesRegex(Refused, "needs_consent"):
                call(method, **params)
