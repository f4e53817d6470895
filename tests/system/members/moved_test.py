"""
Goal: after members have changed their addresses, every member finds the others, also after a
restart or if it was down during the change.
Method: give all three members new ports, one after the other, and then kill all of them at the same
time. Then one member moves and becomes the leader while another one is down. When the member that
was down starts, it must follow the new leader.
"""

import signal

import harness


class Moved(harness.Test):
    machines = (harness.TOGGLE,)

    def request(self, method, **params):
        with self.cluster.client(self.rng) as client:
            client.call(method, **params)

    def move(self, n, address):
        self.request("member.change", action="move", id=n, address=address)
        self.cluster.moved[n] = address

    def listen_at(self, n, *words):
        self.cluster.signal(n, signal.SIGTERM)
        harness.eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")
        self.cluster.run_joined(n, *words)

    def transfer_leadership(self, n):
        """Makes node n the leader as soon as this is possible."""
        def transferred():
            try:
                self.request("leader.transfer", to=n)
            except harness.Refused as refused:
                # The member may not answer yet, or may take too long on a busy host.
                if "cannot become the leader" not in refused.text:
                    raise
                return False
            return True

        harness.eventually(transferred, what=f"leadership of member {n}")

    def address(self, place):
        return f"127.0.0.1:{self.cluster.base + place}"

    def test_all_members_move(self):
        for n in self.cluster.all():
            self.listen_at(n, "--listen", self.address(10 + n))
            self.move(n, self.address(10 + n))
            self.cluster.caught_up()  # Now the member knows its new address.
        self.cluster.kill_at_once(self.cluster.all())
        for n in self.cluster.all():
            self.cluster.run_joined(n)
        self.cluster.leader()
        self.cluster.digests()

    def test_member_moves_while_another_one_is_down(self):
        self.cluster.kill(1)
        self.transfer_leadership(3)
        self.move(2, self.address(17))
        self.listen_at(2, "--listen", self.address(17))
        harness.eventually(lambda: self.cluster.answers(2), what="an answer of node 2")
        self.transfer_leadership(2)  # Node 1 must find the leader at its new address.
        self.cluster.restart(1)
        self.cluster.digests()
