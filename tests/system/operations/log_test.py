"""
Goal: a node's log lines name the client of each administrative request and of each rejected
connection. With `log_level: debug` there are lines for every request. A string from a user cannot
forge other fields of a line.
Method: send requests from known addresses, and search the log for their lines.
"""

import harness


def client_field(connection):
    host, port = connection.socket.getsockname()
    return f"client={host}:{port}"


class Test(harness.Test):
    def lines(self, n, *words):
        """Returns the lines in the log of node n that contain all words."""
        lines = self.cluster.log(n).read_text(errors="replace").splitlines()
        return [line for line in lines if all(word in line for word in words)]


class Operators(Test):
    def test_changes_by_operators(self):
        """Only the node that received the request logs it, even if another node leads."""
        for n in self.cluster.all():
            with self.cluster.connect(n) as connection:
                connection.call("hello", client='an "operator"')
                machine = harness.TOGGLE.replace("toggle", f"toggle-{n}")
                msgid = connection.send("machine.put", {"source": machine})
                harness.settled(connection, msgid, "machine.put", {"source": machine})
                fields = (client_field(connection), r'name="an \"operator\""', "method=machine.put")
                self.assertEqual(len(self.lines(n, " info asked ", *fields)), 1)
                answered = self.lines(n, " info answered ", *fields)
                if "outcome=ok" in answered[0]:
                    self.assertIn(f'machine="toggle-{n}" version=1', answered[0])
                for other in self.cluster.others(n):
                    self.assertFalse(self.lines(other, client_field(connection)))

    def test_rejected_change(self):
        with self.cluster.connect(1) as connection:
            self.refused(209, connection.call, "machine.put", source="machine: [")
            self.assertTrue(self.lines(1, client_field(connection), "outcome=invalid_machine"))

    def test_rejected_connection(self):
        with self.cluster.connect(1) as connection:
            connection.send_bytes(b"\xc1 no message")
            connection.read_to_end()
            self.assertTrue(self.lines(1, " warn connection_refused ", client_field(connection),
                                       ' why="'))

    def test_transferred_leadership(self):
        """The old leader logs `no_leader` for its term immediately, not only when the next term
        starts."""
        def transfer():
            """Returns the old leader and its term, or None if there was another election."""
            leader = self.cluster.leader()
            status = self.cluster.call(leader, "cluster.status")
            states = {member["id"]: member["state"] for member in status["members"]}
            try:
                self.cluster.call(leader, "leader.transfer")
            except harness.Refused:  # No other member can lead yet, for example after a start.
                return None
            is_next = self.cluster.term() == status["term"] + 1
            return (leader, status["term"]) if states[leader] == "leader" and is_next else None

        leader, term = harness.eventually(transfer, what="a transfer of the leadership")
        self.assertTrue(self.lines(leader, " no_leader ", f" leader=0 term={term}"))


class Debug(Test):
    nodes = 1
    flags = ("--log-level", "debug")
    machines = (harness.TOGGLE,)

    def test_every_request(self):
        with self.cluster.connect(1) as connection:
            order = 'o-1" level="error'
            connection.call("order.create", id=order, machine="toggle", request_id="r-1")
            asked = self.lines(1, " debug asked ", client_field(connection), "method=order.create")
            self.assertIn(r'id="o-1\" level=\"error" request_id="r-1"', asked[0])
            self.assertTrue(self.lines(1, " debug answered ", client_field(connection), "outcome=ok"))
