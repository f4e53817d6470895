"""Decides whether a call ends or is repeated after an answer or a lost connection, so that it has its effect
exactly once.

A call is a request of the program; a copy is one transmission of that request. A call may send several
copies, one at a time and all with the same request id. The cluster lets at most one have an effect.

A copy is in doubt if its effect is unknown: its connection ended before the answer, or the node answered
that it does not know the effect. Until its timeout has passed, a copy in doubt is live: a node may still
execute it. A refusal describes only the copy that it answers, so it is not final while another copy is live.
In this case, the call waits until no copy is live, and then sends a new one. A refusal of the new copy is
final, because if an earlier copy had been executed, the cluster would have recognised the request id and
returned the receipt.

The cluster cannot recognise a repeat of a write without a request id, such as resource.put. If an earlier
copy of such a write is in doubt, a refusal proves nothing: the earlier copy may have had its effect, and this
effect may be the reason for the refusal.
"""

import enum
from typing import Optional

from .errors import Forbidden, Internal, NotLeader, QuorderError, Refused, Unauthorized, UnknownOutcome

LATE_MARGIN = 0.1  # Seconds added to a copy's timeout, because clocks run at different speeds.


class Verdict(enum.IntEnum):
    """How a call continues. In a batch, the highest verdict on any operation applies."""

    FINAL = 0  # The call ends with this result or error.
    REDIRECTED = 1  # Repeat it at the leader that the answer names.
    AGAIN = 2  # Repeat it after a while.
    AGAIN_LATE = 3  # Repeat it when no copy is live.
    UNKNOWN = 4  # End it with an unknown outcome: an earlier copy may have had an effect.


def judge(error: Optional[QuorderError], live: bool, unrecognised: bool = False) -> Verdict:
    """Judges one answer. `error` is None for a success. `live` is true if an earlier copy of this write is
    live. `unrecognised` is true if an earlier copy is in doubt and the cluster cannot recognise a repeat of
    this write."""
    if error is None:
        return Verdict.FINAL
    if isinstance(error, Refused) or (isinstance(error, Internal) and not is_doubtful(error)):
        if unrecognised:
            return Verdict.UNKNOWN
        return Verdict.AGAIN_LATE if live else Verdict.FINAL
    if isinstance(error, NotLeader) and error.details.get("leader"):
        return Verdict.REDIRECTED
    return Verdict.AGAIN


def is_denied(error: Optional[QuorderError]) -> bool:
    """Whether the client is missing a right. Nodes check rights before they look up the request id, so they
    do not recognise a repeat in this case."""
    return isinstance(error, (Unauthorized, Forbidden))


def is_scanning(error: Optional[QuorderError]) -> bool:
    """Whether a healthy leader has not finished searching the queue for a take."""
    return error is not None and error.code == "unavailable" and error.details.get("reason") == "scanning"


def is_doubtful(error: Optional[QuorderError]) -> bool:
    """Whether the copy that was answered is in doubt. For example, the node has forwarded the copy to the
    leader and then lost the connection, and the leader may still execute the copy."""
    if error is None or isinstance(error, UnknownOutcome):
        return error is not None
    return error.number >= NotLeader.number and error.details.get("applied") is None


def live_until(now: float, copy_timeout: float) -> float:
    """Returns when a copy that has been in doubt since `now` ceases to be live. The timeout is counted from
    `now`, not from the sending, because it starts when a node reads the copy, which may have happened just
    now."""
    return now + copy_timeout + LATE_MARGIN


def copy_timeout_ms(wanted: float, left: float) -> int:
    """Returns the timeout for one copy: `wanted`, but at most 7/8 of the time `left` for the call. The margin
    lets a node report "no effect" before the call ends."""
    most = left * 0.875
    timeout_ms = int(1000.0 * (most if most < wanted else wanted))
    return timeout_ms if timeout_ms > 0 else 1


def backoff(attempts: int, least: float, most: float, chance: float) -> float:
    """Returns how long to wait before the next attempt. The time starts at `least` and doubles with each
    attempt, up to `most`. Jitter then shortens it by up to half; `chance` is a random number from 0 to 1."""
    return min(most, least * 2.0 ** min(attempts, 32)) * (1 + chance) / 2
