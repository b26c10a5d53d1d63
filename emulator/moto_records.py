"""Corrections of moto's DNS records."""

from typing import Any

from moto.route53.exceptions import ResourceRecordAlreadyExists
from moto.route53.models import Route53Backend

from .patching import around


def correct_changes() -> None:
    """Stores a wildcard in octal, as Route 53 returns it. Lets a deleted record be created again: moto finds it in the
    zone's log of changes, and refuses. It also accepts a second record with another value."""

    @around(Route53Backend, "change_resource_record_sets")
    def change(original: Any, backend: Any, zone_id: str, changes: Any) -> Any:
        for each in changes:
            each["ResourceRecordSet"]["Name"] = each["ResourceRecordSet"]["Name"].replace("*", "\\052")
        taken = {(each.name.rstrip("."), each.type) for each in backend.get_hosted_zone(zone_id).rrsets}
        for each in changes:
            record = each["ResourceRecordSet"]
            key = record["Name"].rstrip("."), record["Type"]
            if each["Action"] == "DELETE":
                taken.discard(key)
            if each["Action"] == "CREATE" and key in taken and not record.get("SetIdentifier"):
                raise ResourceRecordAlreadyExists(name=record["Name"], _type=record["Type"])
        answer = original(backend, zone_id, changes)
        zone = backend.get_hosted_zone(zone_id)
        present = {(each.name.rstrip("."), each.type) for each in zone.rrsets}
        zone.rr_changes[:] = [
            each
            for each in zone.rr_changes
            if (each["ResourceRecordSet"]["Name"].rstrip("."), each["ResourceRecordSet"]["Type"]) in present
        ]
        return answer
