"""Corrections of moto's certificates, and of the listeners that use them."""

import datetime
import hashlib
import math
from typing import Any

from cryptography import x509
from moto import settings
from moto.acm.models import AWSCertificateManagerBackend, CertBundle
from moto.core.responses import ActionResult, EmptyResult
from moto.elb.models import ELBBackend, FakeListener
from moto.iam.responses import IamResponse
from moto.route53.models import route53_backends

from .patching import around, operation_of
from .public_dns import PUBLIC_DNS, plain


def metadata(certificate: Any) -> dict[str, Any]:
    try:
        expiration = x509.load_pem_x509_certificate(certificate.cert_body.encode()).not_valid_after_utc
    except ValueError:  # moto accepts any text as a certificate
        expiration = None
    return {
        "ServerCertificateName": certificate.cert_name,
        "Path": certificate.path,
        "Arn": certificate.arn,
        "ServerCertificateId": certificate.id,
        "UploadDate": certificate.uploaded,
        "Expiration": expiration,
    }


def keep_server_certificates() -> None:
    """Gives each server certificate its own id, dates and tags. In moto all have the same id and dates, and no tags."""

    def named(response: Any) -> Any:
        return response.backend.get_server_certificate(response._get_param("ServerCertificateName"))

    @around(IamResponse, "upload_server_certificate")
    def with_tags(upload: Any, response: Any) -> Any:
        upload(response)
        certificate = list(response.backend.certificates.values())[-1]
        certificate.id = "ASCA" + hashlib.sha256(certificate.arn.encode()).hexdigest()[:17].upper()
        certificate.uploaded = datetime.datetime.now(datetime.UTC)
        certificate.tags = response._get_param("Tags", [])
        return ActionResult({"ServerCertificateMetadata": metadata(certificate), "Tags": certificate.tags})

    @operation_of(IamResponse)
    def get_server_certificate(response: Any) -> Any:
        certificate = named(response)
        return ActionResult(
            {
                "ServerCertificate": {
                    "ServerCertificateMetadata": metadata(certificate),
                    "CertificateBody": certificate.cert_body,
                    "CertificateChain": certificate.cert_chain,
                    "Tags": certificate.tags,
                }
            }
        )

    @operation_of(IamResponse)
    def list_server_certificates(response: Any) -> Any:
        found = [
            metadata(each)
            for each in response.backend.list_server_certificates()
            if each.path.startswith(response._get_param("PathPrefix") or "/")
        ]
        return ActionResult({"ServerCertificateMetadataList": found, "IsTruncated": False})

    @operation_of(IamResponse)
    def list_server_certificate_tags(response: Any) -> Any:
        return ActionResult({"Tags": named(response).tags, "IsTruncated": False})

    @operation_of(IamResponse)
    def tag_server_certificate(response: Any) -> Any:
        certificate = named(response)
        certificate.tags = list({tag["Key"]: tag for tag in certificate.tags + response._get_param("Tags")}.values())
        return EmptyResult()

    @operation_of(IamResponse)
    def untag_server_certificate(response: Any) -> Any:
        certificate = named(response)
        certificate.tags = [tag for tag in certificate.tags if tag["Key"] not in response._get_param("TagKeys")]
        return EmptyResult()

    @operation_of(IamResponse)
    def update_server_certificate(response: Any) -> Any:
        certificate = named(response)
        certificate.path = response._get_param("NewPath") or certificate.path
        certificate.cert_name = response._get_param("NewServerCertificateName") or certificate.cert_name
        return EmptyResult()


def validate_by_records() -> None:
    """Makes ACM issue a certificate once Route 53 has its validation records. moto issues it after some seconds."""
    settings.ACM_VALIDATION_WAIT = math.inf

    @around(AWSCertificateManagerBackend, "get_certificate")
    def validated(get: Any, backend: Any, arn: str) -> Any:
        certificate = get(backend, arn)
        if certificate.status == "PENDING_VALIDATION":
            zones = route53_backends[backend.account_id][backend.partition].zones.values()
            present = {
                (record.name.rstrip("."), value.rstrip("."))
                for zone in zones
                for record in zone.rrsets
                if record.type == "CNAME"
                for value in record.records
            }
            options = certificate.describe()["Certificate"]["DomainValidationOptions"]
            needed = [each["ResourceRecord"] for each in options]
            if PUBLIC_DNS.outside is not None:
                names = [plain(each["Name"]) for each in needed]
                present = {(name, plain(value)) for name in names for value in PUBLIC_DNS.resolve(name, "CNAME")}
            if all((each["Name"].rstrip("."), each["Value"].rstrip(".")) in present for each in needed):
                is_allowed = all(PUBLIC_DNS.allows_amazon(each["DomainName"]) for each in options)
                certificate.status = "ISSUED" if is_allowed else "FAILED"
        return certificate

    @around(CertBundle, "describe")
    def with_reason(describe: Any, certificate: Any) -> Any:
        described = describe(certificate)
        described["Certificate"] |= {"FailureReason": "CAA_ERROR"} if certificate.status == "FAILED" else {}
        return described


def keep_instance_protocols() -> None:
    """Makes a listener keep its InstanceProtocol. moto returns the listener's own protocol."""

    def with_protocols(create: Any, backend: Any, **params: Any) -> Any:
        balancer = create(backend, **params)
        protocols = {port["LoadBalancerPort"]: port.get("InstanceProtocol") for port in params["ports"]}
        for listener in balancer.listeners if balancer else ():
            if listener.load_balancer_port in protocols:
                default = "HTTP" if listener.protocol.startswith("HTTP") else "TCP"
                listener.instance_protocol = (protocols[listener.load_balancer_port] or default).upper()
        return balancer

    del FakeListener.instance_protocol
    around(ELBBackend, "create_load_balancer")(with_protocols)
    around(ELBBackend, "create_load_balancer_listeners")(with_protocols)
