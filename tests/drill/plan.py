"""The steps of a drill, as a pure function of its seed."""

import dataclasses
import random

BROKEN = ("crashes", "is unhealthy", "lacks its image", "lacks its login", "runs out of memory", "fails its migration")
OPERATIONS = (
    *("deploy", "deploy_broken") * 3,
    *("rollback", "scale", "good_secret", "bad_secret", "rotate", "run", "remove_and_deploy"),
    *("roll", "reboot", "resize", "deploy_from_two_clones", "kill_and_repeat_a_deploy"),
)
DATA_OPERATIONS = ("back_up", "restore", "move", "lose_home")
LOSSES = ("lose_node", "lose_home", "lose_member")
UPKEEP_OPERATIONS = ("restart", "maintenance")
# These stop an application, or its tasks with volumes, on purpose.
PLANNED_STOPS = ("remove_and_deploy", "maintenance", "back_up", "restore", "move", "roll", "resize", "reboot")
FAULTS = (
    *("power_cut", "cut_network", "freeze_docker") * 2,
    *("lose_gossip", "lose_aws", "kill_agent", "kill_proxy", "kill_task", "fill_disk", "terminate"),
)


@dataclasses.dataclass(frozen=True)
class Step:
    operation: str | None
    fault: str | None
    choice: int  # picks the node, the application or the kind of failure
    seconds: int  # of the fault

    @property
    def app(self) -> str:
        """Returns the application of a backup or a restore."""
        return ("notes", "shop", "shop")[self.choice // 13 % 3]

    @property
    def kind(self) -> str:
        """Returns the total that the step's requests count for."""
        if self.operation in PLANNED_STOPS:
            return "planned stops"
        return "faults" if self.fault or self.operation in LOSSES else "deploys"

    def __str__(self) -> str:
        parts = [self.operation, self.fault and f"{self.fault} ({self.seconds} s)"]
        return " during ".join(filter(None, parts)).replace("_", " ")


@dataclasses.dataclass(frozen=True)
class Plan:
    members: int
    workers: int
    steps: tuple[Step, ...]


def plan_of(seed: int, count: int, only_data: bool = False) -> Plan:
    """A longer plan of the same seed begins with the same steps."""
    dice, data_dice = random.Random(seed), random.Random(f"data {seed}")
    upkeep_dice, etcd_dice = random.Random(f"upkeep {seed}"), random.Random(f"etcd {seed}")
    members, workers = dice.choice((1, 3)), dice.choice((2, 3))
    steps: list[Step] = []
    for _ in range(count):
        operation, fault = dice.choice(OPERATIONS), dice.choice(FAULTS)
        parts = dice.choices([(operation, None), (None, fault), (operation, fault)], (5, 3, 2))[0]
        if parts[0] and upkeep_dice.random() < 0.15:
            parts = upkeep_dice.choice(UPKEEP_OPERATIONS), parts[1]
        if only_data or data_dice.random() < 0.15:
            parts = data_dice.choice(DATA_OPERATIONS), data_dice.choice((None, fault, fault, fault))
        if parts == (None, "terminate") or parts[0] == "lose_home":
            parts = parts[0] or "lose_node", None
        # etcd restores itself only once in six hours.
        if etcd_dice.random() < 0.1 and not only_data and all(each.operation != "lose_member" for each in steps):
            parts = "lose_member", None
        steps.append(Step(*parts, dice.randrange(1 << 16), dice.choice((5, 10, 20, 40, 40, 120))))
    return Plan(members, workers, tuple(steps))
