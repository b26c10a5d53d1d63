"""ECR's tokens: each request gets a new one that lasts 12 hours. moto's is constant, and ended in 2015.

https://docs.aws.amazon.com/AmazonECR/latest/APIReference/API_GetAuthorizationToken.html"""

import base64
import secrets
import time
from typing import Any

from moto.ecr.responses import ECRResponse

from .patching import around

LIFETIME_SECONDS = 12 * 3600


class RegistryTokens:
    def __init__(self) -> None:
        self.lifetime: float = LIFETIME_SECONDS
        self.ends: dict[str, float] = {}  # by password

    def expire(self, next_lifetime: str) -> None:
        self.ends.clear()
        self.lifetime = float(next_lifetime or LIFETIME_SECONDS)

    def valid_passwords(self, _: str) -> list[str]:
        return [password for password, end in list(self.ends.items()) if end > time.time()]

    def install(self) -> None:
        @around(ECRResponse, "get_authorization_token")
        def get_authorization_token(original: Any, response: Any) -> Any:
            answer, password = original(response), secrets.token_hex(16)
            self.ends[password] = time.time() + self.lifetime
            for each in answer.result["authorizationData"]:
                each["authorizationToken"] = base64.b64encode(f"AWS:{password}".encode()).decode()
                each["expiresAt"] = self.ends[password]
            return answer
