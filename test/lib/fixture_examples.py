# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The commands that run the examples of doc/operations/test-fixtures.md. Each function writes its example into a
folder, and returns the command to run there. It skips if a registry or a compiler is missing."""

import re
import shutil
import subprocess
from pathlib import Path

from lib import clients, maven
from lib.paths import ROOT, need_program

PYTEST = "pytest==9.2.0"
JUNIT = "org.junit.platform:junit-platform-console-standalone:6.1.3"


def example(language: str, words: str = "") -> str:
    """Returns the only example in that language that has the words."""
    page = (ROOT / "doc/operations/test-fixtures.md").read_text()
    (code,) = [code for code in re.findall(rf"(?ms)^```{language}\n(.*?)^```$", page) if words in code]
    return str(code)


def pytest_folder() -> Path:
    python = clients._python()

    def install(folder: Path) -> None:
        command = [python, "-m", "pip", "install", "-q", "--upgrade", "--target", folder / "packages", PYTEST]
        clients._run_or_skip("pytest from PyPI", command)

    return Path(clients._once("pytest", PYTEST, install)) / "packages"


def junit_jar() -> Path:
    def fetch(folder: Path) -> None:
        options = [f"-Dartifact={JUNIT}", f"-DoutputDirectory={folder}", "-Dmdep.stripVersion"]
        command = [need_program("mvn"), "-q", "-B", "dependency:copy", *options]
        clients._run_or_skip("JUnit from Maven", command, cwd=folder)

    return Path(clients._once("junit", JUNIT, fetch)) / "junit-platform-console-standalone.jar"


def pytest_command(folder: Path) -> list[str]:
    (folder / "test_orders.py").write_text(example("python", "subprocess"))
    return ["env", f"PYTHONPATH={pytest_folder()}", str(clients._python()), "-m", "pytest"]


def junit_command(folder: Path) -> list[str]:
    (folder / "OrdersTest.java").write_text(example("java"))
    class_path = f"{maven.class_path()}:{junit_jar()}:{folder}"
    compiler = [need_program("javac"), "-proc:none", "-cp", class_path, "OrdersTest.java"]
    subprocess.run(compiler, cwd=folder, check=True, timeout=300)
    launcher = ["org.junit.platform.console.ConsoleLauncher", "execute", "--select-class", "OrdersTest"]
    return ["java", *maven.QUICK, "-cp", class_path, *launcher]


def go_command(folder: Path) -> list[str]:
    clients.client("franz")  # fetches the modules
    (folder / "orders_test.go").write_text(example("go"))
    for name in ("go.mod", "go.sum"):
        shutil.copy(clients.SOURCES / "franz" / name, folder)
    return ["env", "CGO_ENABLED=0", str(clients._go()), "test", "-v", "-vet=off", "-count=1"]
