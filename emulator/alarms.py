"""Evaluates CloudWatch's metric alarms, which moto only stores, and records the mails that they send through SNS.

CloudWatch looks further back than the evaluation periods when data is missing, so it may fire some minutes later.
https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/alarms-and-missing-data.html"""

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

from .patching import around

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
EVALUATION_INTERVAL = datetime.timedelta(minutes=1)


def dimensions_of(holder: Any) -> set[tuple[str, str]]:
    return {(each.name, each.value) for each in holder.dimensions}


def state_at(alarm: Any, data: list[Any], now: datetime.datetime) -> str:
    periods: dict[int, list[float]] = {}
    for datum in data:
        same_metric = (datum.namespace, datum.name) == (alarm.namespace, alarm.metric_name)
        period = (now - datum.timestamp.replace(tzinfo=None)).total_seconds() // int(alarm.period)
        if same_metric and dimensions_of(datum) == dimensions_of(alarm) and 0 <= period < int(alarm.evaluation_periods):
            periods.setdefault(period, []).append(datum.value)
    breaches, statistic = COMPARISONS[alarm.comparison_operator], STATISTICS[alarm.statistic]
    breaching = sum(breaches(statistic(values), float(alarm.threshold)) for values in periods.values())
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
                if alarm.statistic not in STATISTICS or alarm.comparison_operator not in COMPARISONS:
                    continue
                state = state_at(alarm, backend.metric_data, now)
                if state != alarm.state_value:
                    alarm.update_state(f"The datapoints of {alarm.metric_name} were evaluated.", "{}", state)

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
            return original(response)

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
