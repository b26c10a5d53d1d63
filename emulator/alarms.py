"""Evaluates CloudWatch's metric alarms, which moto only stores, and records the mails that they send through SNS.

CloudWatch looks further back than the evaluation periods when data is missing, so it may fire some minutes later.
https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/alarms-and-missing-data.html"""

import ast
import datetime
import operator
import statistics
from collections.abc import Callable
from typing import Any

from moto.cloudwatch.models import Alarm, cloudwatch_backends
from moto.cloudwatch.responses import CloudWatchResponse
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.utils import utcnow
from moto.sns.models import sns_backends
from moto.sns.responses import SNSResponse

from .patching import around, operation_of

COMPARISONS = {
    "GreaterThanThreshold": operator.gt,
    "GreaterThanOrEqualToThreshold": operator.ge,
    "LessThanThreshold": operator.lt,
    "LessThanOrEqualToThreshold": operator.le,
}
STATISTICS: dict[str, Callable[[list[float]], float]] = {
    "Maximum": max,
    "Minimum": min,
    "Sum": sum,
    "Average": statistics.fmean,
    "SampleCount": len,
}
ARITHMETIC = {ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.Div: operator.truediv}
EVALUATION_INTERVAL = datetime.timedelta(minutes=1)
Series = dict[int, float]  # by period; 0 is the last one


def dimensions_of(holder: Any) -> set[tuple[str, str]]:
    return {(each.name, each.value) for each in holder.dimensions}


def statistic_by_period(metric: Any, name: str, seconds: int, data: list[Any], now: datetime.datetime) -> Series:
    periods: dict[int, list[float]] = {}
    for datum in data:
        same_metric = (datum.namespace, datum.name) == (metric.namespace, metric.metric_name)
        period = int((now - datum.timestamp.replace(tzinfo=None)).total_seconds() // seconds)
        if same_metric and dimensions_of(datum) == dimensions_of(metric):
            periods.setdefault(period, []).append(datum.value)
    return {period: STATISTICS[name](values) for period, values in periods.items()}


def calculated(node: ast.expr, values: dict[str, float | None]) -> float | None:
    """Evaluates metric math for one period. None is a missing datapoint. Knows arithmetic and FILL with a number."""
    match node:
        case ast.Constant(value=int() | float() as number):
            return number
        case ast.Name(id=name):
            return values.get(name)
        case ast.Call(func=ast.Name(id="FILL"), args=[series, filler]):
            value = calculated(series, values)
            return calculated(filler, values) if value is None else value
        case ast.BinOp() if type(node.op) in ARITHMETIC:
            left, right = calculated(node.left, values), calculated(node.right, values)
            if left is not None and right is not None and (right or not isinstance(node.op, ast.Div)):
                return float(ARITHMETIC[type(node.op)](left, right))
    return None


def datapoints(alarm: Any, data: list[Any], now: datetime.datetime) -> list[float] | None:
    """Returns the values of the evaluation periods that have one, or None for an alarm that can't be evaluated."""
    if alarm.rule:
        return None
    periods = range(int(alarm.evaluation_periods))
    if alarm.statistic in STATISTICS:
        series = statistic_by_period(alarm, alarm.statistic, int(alarm.period), data, now)
        return [series[period] for period in periods if period in series]
    stats = {each.id: each.metric_stat for each in alarm.metric_data_queries or [] if each.metric_stat}
    expressions = [each.expression for each in alarm.metric_data_queries or [] if each.expression]
    if len(expressions) != 1 or any(each.stat not in STATISTICS for each in stats.values()):
        return None
    try:
        tree = ast.parse(expressions[0], mode="eval").body
    except SyntaxError:
        return None
    inputs = {key: statistic_by_period(it.metric, it.stat, int(it.period), data, now) for key, it in stats.items()}
    results = [calculated(tree, {key: series.get(period) for key, series in inputs.items()}) for period in periods]
    return [each for each in results if each is not None]


def state_of(alarm: Any, periods: list[float]) -> str:
    breaching = sum(COMPARISONS[alarm.comparison_operator](value, float(alarm.threshold)) for value in periods)
    missing = int(alarm.evaluation_periods) - len(periods)
    if alarm.treat_missing_data == "breaching":
        breaching += missing
    elif not periods and alarm.treat_missing_data != "notBreaching":
        return str(alarm.state_value) if alarm.treat_missing_data == "ignore" else "INSUFFICIENT_DATA"
    return "ALARM" if breaching >= int(alarm.datapoints_to_alarm or alarm.evaluation_periods) else "OK"


class Alarms:
    def __init__(self) -> None:
        self.mails: list[dict[str, str]] = []
        self.unconfirmed: set[str] = set()  # all other addresses confirm at once

    def evaluate(self, ahead_seconds: str) -> list[dict[str, str]]:
        """Evaluates all alarms as if that time had passed without data. Returns the mails since the last call."""
        self.update(utcnow() + datetime.timedelta(seconds=int(ahead_seconds or 0)), lambda _: True)
        mails, self.mails = self.mails, []
        return mails

    def update(self, now: datetime.datetime, is_due: Callable[[Any], bool]) -> None:
        for backend in cloudwatch_backends[DEFAULT_ACCOUNT_ID].values():
            for alarm in filter(is_due, backend.alarms.values()):
                periods = datapoints(alarm, backend.metric_data, now)
                if periods is None or alarm.comparison_operator not in COMPARISONS:
                    continue
                state = state_of(alarm, periods)
                if state != alarm.state_value:
                    alarm.update_state("The datapoints were evaluated.", "{}", state)

    def notify(self, alarm: Any) -> None:
        topics = {"ALARM": alarm.alarm_actions, "OK": alarm.ok_actions}.get(alarm.state_value) or []
        for each in sns_backends[DEFAULT_ACCOUNT_ID][alarm.region_name].subscriptions.values():
            if each.topic.arn in topics and each.protocol == "email" and each.endpoint not in self.unconfirmed:
                self.mails.append({"to": each.endpoint, "alarm": alarm.name, "state": alarm.state_value})

    def install(self) -> None:
        @around(Alarm, "update_state")
        def update_state(original: Any, alarm: Any, *arguments: Any) -> None:
            before = alarm.state_value
            original(alarm, *arguments)
            if alarm.actions_enabled and alarm.state_value != before:
                self.notify(alarm)

        @around(CloudWatchResponse, "describe_alarms")
        def describe_alarms(original: Any, response: Any) -> Any:
            now = utcnow()
            self.update(now, lambda alarm: now - alarm.state_updated_timestamp >= EVALUATION_INTERVAL)
            answer, state = original(response), response._get_param("StateValue")
            for kind in ("MetricAlarm", "CompositeAlarm"):
                is_asked = kind in (response._get_param("AlarmTypes") or ["MetricAlarm"])
                found = answer.result[f"{kind}s"] if is_asked else []
                answer.result[f"{kind}s"] = [each for each in found if state in (None, each.state_value)]
            return answer

        @operation_of(CloudWatchResponse)
        def put_composite_alarm(response: Any) -> Any:
            """Its rule is not evaluated: SetAlarmState changes its state."""
            return response.put_metric_alarm()

        @around(SNSResponse, "list_subscriptions_by_topic")
        def list_subscriptions_by_topic(original: Any, response: Any) -> Any:
            answer = original(response)
            answer.result["Subscriptions"] = [
                {"SubscriptionArn": "PendingConfirmation", "Protocol": each.protocol, "Endpoint": each.endpoint}
                if each.endpoint in self.unconfirmed
                else each
                for each in answer.result["Subscriptions"]
            ]
            return answer
