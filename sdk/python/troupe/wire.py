"""Encodes the few fields that each turn has. A message object costs several times as much."""

_SHORT = [bytes([x]) for x in range(128)]


def varint(number: int) -> bytes:
    if number < 128:
        return _SHORT[number]
    digits = []
    while number >= 128:
        digits.append(number & 127 | 128)
        number >>= 7
    return bytes([*digits, number])


def effects_of(reply: bytes, state: bytes | None) -> bytes:
    """Effects(reply=reply, state=state)"""
    effects = reply and b"\x0a%b%b" % (varint(len(reply)), reply)
    return effects if state is None else b"%b\x1a%b%b" % (effects, varint(len(state)), state)


def answers_of(turn_id: int, effects: bytes) -> bytes:
    """Answers(answers=[Answer(id=turn_id, effects=effects)]). Joined messages merge."""
    head = b"\x08%b\x12%b" % (varint(turn_id), varint(len(effects)))
    return b"\x0a%b%b%b" % (varint(len(head) + len(effects)), head, effects)


def begun_of(chain_id: int) -> bytes:
    """Answers(begun=chain_id)"""
    return b"\x10" + varint(chain_id)
