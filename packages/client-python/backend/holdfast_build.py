"""Builds the wheel and the source archive (PEP 517 and 660) with the standard library alone."""

from __future__ import annotations

import base64
import hashlib
import io
import re
import tarfile
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# Python 3.9 reads no TOML. Each field that the backend needs is a string on one line.
PROJECT = dict(re.findall(r'^([\w-]+) = "(.*)"$', (ROOT / "pyproject.toml").read_text(), re.M))
STEM = f"{PROJECT['name']}-{PROJECT['version']}"
WHEEL = b"Wheel-Version: 1.0\nGenerator: holdfast_build\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def build_wheel(
    wheel_directory: str, config_settings: object = None, metadata_directory: object = None
) -> str:
    files = {f"holdfast/{path.name}": path.read_bytes() for path in _sources()}
    return _write_wheel(wheel_directory, files)


def build_editable(
    wheel_directory: str, config_settings: object = None, metadata_directory: object = None
) -> str:
    return _write_wheel(wheel_directory, {"holdfast.pth": bytes(ROOT / "src") + b"\n"})


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    name = f"{STEM}.tar.gz"
    others = ["pyproject.toml", "README.md", "LICENSE", "backend/holdfast_build.py"]
    with tarfile.open(Path(sdist_directory, name), "w:gz") as archive:
        for path in [*_sources(), *(ROOT / other for other in others)]:
            archive.add(path, f"{STEM}/{path.relative_to(ROOT).as_posix()}")
        entry = tarfile.TarInfo(f"{STEM}/PKG-INFO")
        entry.size = len(_metadata())
        archive.addfile(entry, io.BytesIO(_metadata()))
    return name


def _sources() -> list[Path]:
    package = ROOT / "src" / "holdfast"
    return [*sorted(package.glob("*.py")), package / "py.typed"]


def _metadata() -> bytes:
    head = (
        "Metadata-Version: 2.1\n"
        f"Name: {PROJECT['name']}\n"
        f"Version: {PROJECT['version']}\n"
        f"Summary: {PROJECT['description']}\n"
        "License: MIT\n"
        f"Requires-Python: {PROJECT['requires-python']}\n"
        "Description-Content-Type: text/markdown\n\n"
    )
    return head.encode() + (ROOT / "README.md").read_bytes()


def _write_wheel(folder: str, files: dict[str, bytes]) -> str:
    name, info = f"{STEM}-py3-none-any.whl", f"{STEM}.dist-info"
    files[f"{info}/METADATA"] = _metadata()
    files[f"{info}/WHEEL"] = WHEEL
    files[f"{info}/LICENSE"] = (ROOT / "LICENSE").read_bytes()
    record = [f"{path},sha256={_digest(data)},{len(data)}\n" for path, data in files.items()]
    files[f"{info}/RECORD"] = "".join([*record, f"{info}/RECORD,,\n"]).encode()
    with zipfile.ZipFile(Path(folder, name), "w") as archive:
        for path, data in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = 0o100644 << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return name


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
