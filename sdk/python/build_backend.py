"""Builds the wheel when pip installs from a clone or a git URL (PEP 517)."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    if not shutil.which("go"):
        sys.exit("minikafka: Go is needed to install from source: get it at https://go.dev/dl")
    wheel = subprocess.check_output(["go", "run", "./cmd/minikafka/packages", "-host", "python"], text=True).strip()
    return os.path.basename(shutil.copy(wheel, wheel_directory))
