"""What the emulated AWS forgets, lacks or gets wrong, put right on the way: requests and answers are read and written by AWS's own
API models, which botocore brings, so that a mending is a few words in the names of the API."""
import copy
import dataclasses
import json

from emulator import strict_models
from emulator.calls import Call, objects


class Refused(Exception):
    """What a spare raises where AWS refuses the request: a code and a message."""

    def content(self, protocol):
        if protocol == "json":
            return json.dumps({"__type": self.args[0], "message": self.args[1]}).encode()
        return "<ErrorResponse><Error><Code>{}</Code><Message>{}</Message></Error></ErrorResponse>".format(*self.args).encode()


class Mended:
    """The rules of one case over a proxy. `rules` gives by operations ("CreateUser PutUserPolicy") what is done with them:
    a function of `mind`, a dict of what AWS would remember, `asked`, and `answer`, which it may change. An operation in `lacking` never
    reaches the emulator; its answer begins empty. `spares` gives by operations what changes a request into one that the emulator bears,
    or raises Refused."""

    def __init__(self, proxy, rules=None, lacking="", spares=None):
        self.rules, self.spares, self.lacking = self.by_name(rules), self.by_name(spares), lacking.split()
        self.mind, self.calls = {}, []
        proxy.before, proxy.rewrite = self.before, self.rewrite

    @staticmethod
    def by_name(table):
        return {name: rule for names, rule in (table or {}).items() for name in names.split()}

    def answer(self, call, answer):
        if call.operation in self.rules:
            self.rules[call.operation](self.mind, call.asked, answer)
        return call.write(answer)

    def before(self, _, request):
        request.call = call = Call(request)
        self.calls.append(call)
        try:
            if hasattr(call, "model"):
                strict_models.check(call)
        except strict_models.Rejected as refusal:
            return 400, Refused(refusal.code, refusal.message).content(call.protocol)
        if call.operation in self.spares:
            asked = copy.deepcopy(call.asked)
            try:
                self.spares[call.operation](asked)
            except Refused as refusal:
                return 400, refusal.content(call.protocol)
            request.body = call.encode(asked)
        return (200, self.answer(call, {})) if call.operation in self.lacking else None

    def rewrite(self, request, content):
        call = request.call
        return self.answer(call, call.read(content)) if call.operation in self.rules else content


def in_order(first, then, times=1):
    """Spares with which AWS refuses an operation until another one was sent so many times."""
    sent = []

    def refuse(_):
        if len(sent) < times:
            raise Refused("InvalidConfigurationRequest", f"{first} comes before {then}")
    return {first: sent.append, then: refuse}


def keeps(*members, at=""):
    """Remembers these members of a request, or of what stands in it at `at`."""
    def rule(mind, asked, _):
        for one in objects(asked, at):
            mind.update({name: one[name] for name in members if name in one})
    return rule


def tells(path, *members):
    """Each object at `path` has these members as they were said, and not at all where nobody said them."""
    def rule(mind, _, answer):
        for one in objects(answer, path):
            for name in members:
                one.pop(name, None)
                if mind.get(name) not in (None, ""):
                    one[name] = copy.deepcopy(mind[name])
    return rule


def forgets(*members):
    def rule(mind, *_):
        for name in members:
            mind.pop(name, None)
    return rule


def holds(wanted, found):
    """Is all of `wanted` in `found`? None means that a member must not be there. Objects in lists stand in the same order, texts in any."""
    if isinstance(wanted, dict):
        return isinstance(found, dict) and all(name not in found if value is None else name in found and holds(value, found[name])
                                               for name, value in wanted.items())
    if isinstance(wanted, list) and all(isinstance(each, str) for each in wanted):
        return isinstance(found, list) and sorted(wanted) == sorted(found)
    if isinstance(wanted, list):
        return isinstance(found, list) and len(wanted) == len(found) and all(map(holds, wanted, found))
    return wanted == found


@dataclasses.dataclass
class Case:
    """A resource KIND.it through `steps`, each the arguments that it has beside `body` and, by operation, what a request must have
    said; None for an operation that must not be sent. local.NAME and "@NAME" are objects of the world that all cases share (answers_test.py). After each step a plan is empty; where
    `mind` has changed, its old content is a change behind our back that a plan sees, unless `drifts` is false."""
    kind: str
    steps: list
    rules: dict = dataclasses.field(default_factory=dict)
    body: str = ""
    beside: str = ""  # other resources
    lacking: str = ""
    spares: dict = dataclasses.field(default_factory=dict)
    drifts: bool = True
    import_id: str = "{id}"  # None where it tells nothing
    not_told: tuple = ()  # attributes that an import can't know
    shows: dict = dataclasses.field(default_factory=dict)  # attributes after the last step
    removed: dict = dataclasses.field(default_factory=dict)  # what the destroy must have said, by operation
