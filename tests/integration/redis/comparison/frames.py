"""The ways to send commands: plain, in a transaction, or in a script."""

from .wire import elements

# ARGV has the protocol, and then each command behind the number of its words.
RUN_ALL = b"""redis.setresp(tonumber(ARGV[1]))
local replies, at = {}, 2
while at <= #ARGV do
  local last = at + ARGV[at]
  local reply = redis.pcall(unpack(ARGV, at + 1, last))
  if reply == nil then reply = {ok = 'nil'} end
  replies[#replies + 1] = reply
  at = last + 1
end
return replies"""


class Plain:
    name = "plain"

    def __init__(self, steps):
        self.steps = steps
        self.commands = [words for step in steps for words in step.commands]
        self.requests = self.commands

    def unpack(self, replies):
        """Returns the replies that belong to the frame, and those of its commands. The latter
        are none if the commands were not executed."""
        return [], replies


class Transaction(Plain):
    name = "MULTI"

    def __init__(self, steps, ending=b"EXEC"):
        super().__init__(steps)
        self.requests = [[b"MULTI"], *self.commands, [ending]]

    def unpack(self, replies):
        inner = elements(replies[-1])
        if len(inner) != len(self.commands):
            return replies, []
        return [*replies[:-1], (replies[-1][0], len(inner))], inner


class Script(Transaction):
    def __init__(self, steps, protocol):
        super().__init__(steps)
        self.name = f"script with RESP{protocol}"
        self.requests = [[b"EVAL", RUN_ALL, b"1", b"{t}", b"%d" % protocol,
                          *(x for words in self.commands for x in (b"%d" % len(words), *words))]]
