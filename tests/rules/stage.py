"""Runs stage.c, which executes commands with the code of Quorder."""

import json
import subprocess
import tempfile
import threading
from typing import IO, Any, Optional

Line = dict[str, Any]


class Died(Exception):
    """Raised if the process has crashed. The message is the last output of the process."""


class Stage:
    def __init__(self, program: str) -> None:
        self.program = program
        self.process: Optional["subprocess.Popen[str]"] = None
        self.said = tempfile.TemporaryFile("w+")

    def start(self) -> "subprocess.Popen[str]":
        if self.process is None:
            self.process = subprocess.Popen([self.program], stdin=subprocess.PIPE,
                                            stdout=subprocess.PIPE, stderr=self.said, text=True)
        return self.process

    def ask(self, lines: list[Line]) -> list[Line]:
        """Sends the lines and returns their answers."""
        process = self.start()
        assert process.stdin is not None and process.stdout is not None
        text = "".join(json.dumps(line) + "\n" for line in lines)
        writer = threading.Thread(target=send, args=(process.stdin, text))
        writer.start()
        answers = []
        for _ in lines:
            answer = process.stdout.readline()
            if not answer:
                break
            answers.append(json.loads(answer))
        writer.join()
        if len(answers) < len(lines):
            raise Died(f"at {json.dumps(lines[len(answers)])}\n{self.close()}")
        return answers

    def first_error(self, source: str) -> Optional[str]:
        """Returns the first error of a definition, or None if it is valid."""
        result = self.ask([{"do": "compile", "source": source}])[0]["result"]
        return f"{result['line']}:{result['column']}: {result['why']}" if result else None

    def close(self) -> str:
        """Ends the process and returns its log, without the lines about opened stores."""
        if self.process is None:
            return ""
        self.process.communicate()
        self.process = None
        self.said.seek(0)
        said = [line for line in self.said if "store_opened" not in line]
        self.said.truncate(0)
        return "".join(said)


def send(stream: IO[str], text: str) -> None:
    try:
        stream.write(text)
        stream.flush()
    except BrokenPipeError:
        pass  # ask() notices the end of the process when it reads the answers.
