"""Builds the wheel when pip installs from a clone or a git URL, and the source distribution (PEP 517)."""

import os
import shutil
import subprocess
import sys
import tarfile
from email.parser import HeaderParser

METADATA = "sdk/python/METADATA"


class UnsupportedOperation(Exception):
    """Tells a frontend to build the wheel without a source distribution."""


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    if not shutil.which("go"):
        sys.exit("minikafka: Go is needed to install from source: get it at https://go.dev/dl")
    wheel = subprocess.check_output(["go", "run", "./cmd/minikafka/packages", "-host", "python"], text=True).strip()
    return os.path.basename(shutil.copy(wheel, wheel_directory))


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    if not shutil.which("git") or not os.path.exists(".git"):
        raise UnsupportedOperation("minikafka: a source distribution is built from a clone, with git")
    with open(METADATA, encoding="utf-8") as metadata:
        root = "minikafka-" + HeaderParser().parse(metadata)["Version"]
    tracked = subprocess.check_output(["git", "ls-files", "-z"], encoding="utf-8").split("\0")
    with tarfile.open(os.path.join(sdist_directory, root + ".tar.gz"), "w:gz", format=tarfile.PAX_FORMAT) as archive:
        for path in filter(os.path.lexists, tracked):
            archive.add(path, f"{root}/{path}")
        archive.add(METADATA, f"{root}/PKG-INFO")
    return root + ".tar.gz"
