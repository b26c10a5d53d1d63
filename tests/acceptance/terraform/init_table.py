"""The rows of init_table_test.py. In all texts, <HOST> is the mock, <REPO> a git repository, <HOME> the row's own
folder, and <CA> the mock's certificate."""

import dataclasses


@dataclasses.dataclass
class Row:
    configuration: str
    files: dict[str, str] = dataclasses.field(default_factory=dict)  # under <HOME>
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    commands: tuple[str, ...] = ("init",)


def module(source: str) -> str:
    return f'module "m" {{ source = "{source}" }}\n'


def s3(arguments: str) -> str:
    skips = "credentials_validation", "requesting_account_id", "metadata_api_check", "s3_checksum"
    settings = ['bucket = "bucket"', 'endpoints = { s3 = "https://<HOST>" }', "use_path_style = true"]
    return backend("s3", [*settings, *arguments.split(", "), *(f"skip_{each} = true" for each in skips)])


def http(update: int, lock: int) -> str:
    addresses = {"address": f"{update}/a", "lock_address": f"{lock}/lock", "unlock_address": f"{lock}/lock"}
    return backend("http", [*(f'{a} = "https://<HOST>/state/{b}"' for a, b in addresses.items()), "retry_max = 0"])


def backend(kind: str, lines: list[str]) -> str:
    return "\n".join(["terraform {", f'backend "{kind}" {{', *lines, "}", "}", 'resource "terraform_data" "a" {}\n'])


SOURCES = (
    *(f"git::file://<REPO>{rest}" for rest in ("", "//network", "//network/", "//./network/../network", "//net*")),
    *(f"git::file://<REPO>{rest}" for rest in ("//gone", "//../..", "//*")),
    *(f"git::file://<REPO>//network?ref={ref}" for ref in ("network", "other", "main.tf", ".", "v1", "both", "gone")),
    *(f"git::file://<REPO>?ref={ref}" for ref in ("feature/x", "feature%2Fx", "origin/network", "v1~0", "HEAD", "")),
    *(f"git::file://<REPO>?ref=v1&depth={depth}" for depth in ("1", "0", "x")),
    *("git::<REPO>?ref=v1", "git::./repo", "<REPO>//network", "file::<REPO>"),
    *(f"https://<HOST>/{rest}" for rest in ("m.tgz", "m.tar.gz//top", "m?archive=tgz", "m.tgz//*", "m.tgz//*/inner")),
    *(f"https://<HOST>/{rest}" for rest in ("moved/m.tgz", "header", "page", "header//.", "gone.zip")),
    *(f"<HOST>/acme/{rest}" for rest in ("net/aws", "net/aws//top", "part/aws", "part/aws//inner")),
)
REGISTRY = module("<HOST>/acme/net/aws")
HOSTED = 'host "<HOST>" { services = { "modules.v1" = "https://<HOST>/hosted/" } }'
TOKEN = 'credentials "<HOST>" { token = "secret" }'
HELPER = ".terraform.d/plugins/terraform-credentials-vault"
HOST_FILES = {
    "a host block": {".terraformrc": HOSTED},
    "services as a block": {".terraformrc": 'host "<HOST>" { services { "modules.v1" = "/moved/hosted" } }\n' + TOKEN},
    "a host without the service": {".terraformrc": 'host "<HOST>" { services = {} }'},
    "a file in the folder": {".terraform.d/a.tfrc": HOSTED, ".terraform.d/b.txt": TOKEN},
    "JSON in the folder": {".terraform.d/a.tfrc.json": '{"credentials": {"<HOST>": {"token": "secret"}}}'},
    "JSON under another name": {".terraformrc": '{"credentials": {"<HOST>": {"token": "secret"}}}'},
    "the later file wins": {".terraformrc": TOKEN, ".terraform.d/z.tfrc": TOKEN.replace("secret", "later")},
    "quoted names": {".terraformrc": '"credentials" "<HOST>" {\r\n "token" = "a$b"\r\n}\r\n'},
    "credentials as an object": {".terraformrc": 'credentials { "<HOST>" { token = "secret" } }'},
    "a credentials helper": {
        ".terraformrc": 'credentials_helper "vault" { args = ["first"] }',
        HELPER: '#!/bin/sh\necho "{\\"token\\": \\"$1-$2\\"}"',
    },
    "a helper that is not installed": {".terraformrc": 'credentials_helper "vault" {}'},
}
PROVIDER = 'terraform {\n required_providers {\n widget = { source = "<HOST>/acme/widget" }\n }\n}\n'
PACKAGE = {"mirror/<HOST>/acme/widget/1.0.0/<PLATFORM>/terraform-provider-widget_v1.0.0": "#!/bin/false", "cache/a": ""}
MIRROR = 'provider_installation { "filesystem_mirror" { path = "<HOME>/mirror" } }\n'
PROVIDER_FILES = {
    "a provider that is only required": MIRROR,
    "a mirror in JSON": '{"provider_installation": {"filesystem_mirror": [{"path": "<HOME>/mirror"}]}}',
    "a cache in $HOME": MIRROR + 'plugin_cache_dir = "$HOME/cache"',
    "a cache in ${HOME}": MIRROR + 'plugin_cache_dir = "${HOME}/cache"',
}
ARCHIVE = module("https://<HOST>/m.tgz")
KEYS = (
    *('key = "a"', 'key = "./a"', 'key = "b/./a"', 'key = "b/../a"', 'key = "a", workspace_key_prefix = "./envs"'),
    'key = "./a", workspace_key_prefix = ""',
)
APPLY = ("init", "apply -auto-approve")
WITHOUT_CA = {"SSL_CERT_FILE": ""}
PROFILE = {".aws/config": "[default]\nca_bundle = <CA>\n"}

ROWS = {
    **{source: Row(module(source)) for source in SOURCES},
    **{name: Row(REGISTRY, files) for name, files in HOST_FILES.items()},
    "TERRAFORM_CONFIG": Row(
        REGISTRY, {"own": HOSTED, ".terraform.d/a.tfrc": TOKEN}, {"TERRAFORM_CONFIG": "<HOME>/own"}
    ),
    "a netrc": Row(ARCHIVE, {".netrc": "machine other login a password b\nmachine <HOST>\n login me\n password it\n"}),
    **{name: Row(PROVIDER, PACKAGE | {".terraformrc": text}) for name, text in PROVIDER_FILES.items()},
    **{key: Row(s3(key), commands=("init", "workspace new live")) for key in KEYS},
    **{f"http with {a} and {b}": Row(http(a, b), commands=APPLY) for a, b in ((200, 200), (201, 200), (202, 200))},
    **{f"http with a lock of {status}": Row(http(200, status), commands=APPLY) for status in (201, 202, 204, 423)},
    "no CA": Row(ARCHIVE, variables=WITHOUT_CA),
    "SSL_CERT_DIR": Row(ARCHIVE, {"cas/any.txt": "<PEM>"}, WITHOUT_CA | {"SSL_CERT_DIR": "<HOME>/none:<HOME>/cas"}),
    "AWS_CA_BUNDLE is not for modules": Row(ARCHIVE, variables=WITHOUT_CA | {"AWS_CA_BUNDLE": "<CA>"}),
    "AWS_CA_BUNDLE hides no other CA": Row(ARCHIVE, variables={"AWS_CA_BUNDLE": "<OTHER_CA>"}),
    "CURL_CA_BUNDLE hides no other CA": Row(ARCHIVE, variables={"CURL_CA_BUNDLE": "<OTHER_CA>"}),
    "AWS_CA_BUNDLE is for AWS": Row(s3('key = "a"'), variables=WITHOUT_CA | {"AWS_CA_BUNDLE": "<CA>"}),
    "AWS_CA_BUNDLE alone counts for AWS": Row(s3('key = "a", max_retries = 1'), {}, {"AWS_CA_BUNDLE": "<OTHER_CA>"}),
    "ca_bundle in the profile": Row(s3('key = "a"'), PROFILE, WITHOUT_CA),
}
