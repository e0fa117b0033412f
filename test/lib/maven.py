# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Apache Kafka's released class paths, each fetched once by Maven into build/interop/NAME-VERSION."""
import fcntl
import os
import shutil
import subprocess
from pathlib import Path

from lib.paths import INTEROP, need_program, skip

VERSION = "4.4.0"
OLDEST_VERSION = "3.7.2"  # from which a cluster can migrate
ARTIFACTS = {"kafka": ["kafka_2.13", "kafka-tools"], "applications": ["kafka-streams", "connect-runtime"]}
TOO_LARGE = "<exclusions><exclusion><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></exclusion></exclusions>"  # stores lie in memory here
LOG4J = ("org.apache.logging.log4j", "log4j-slf4j-impl", "2.26.1")
LOGGING = Path(__file__).resolve().parent / "log4j2.xml"
CLASS_ARCHIVE = INTEROP / f"kafka-{VERSION}" / "classes.jsa"  # class_archive.py makes it
QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-Xlog:disable",
         "-XX:+UseTransparentHugePages"]
_absent = {}  # name, version: why it could not be had; it is not asked for again


def libraries(version=VERSION, name="kafka"):
    """The folder of jars. Skips, with the reason, where Maven or the network is missing."""
    if (name, version) in _absent:
        skip(_absent[name, version])
    need_program("java")
    home = INTEROP / f"{name}-{version}"
    if not (home / "complete").exists():
        home.mkdir(parents=True, exist_ok=True)
        with open(INTEROP / "maven.lock", "w") as lock:  # one for all: two Mavens at once would write into one repository
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not (home / "complete").exists():
                _fetch(home, name, version)
    return home / "libs"


def _fetch(home, name, kafka):
    maven = need_program("mvn")
    dependencies = "".join(f"<dependency><groupId>{group}</groupId><artifactId>{artifact}</artifactId>"
                           f"<version>{version}</version>{TOO_LARGE}</dependency>"
                           for group, artifact, version in [*(("org.apache.kafka", artifact, kafka) for artifact in ARTIFACTS[name]), LOG4J])
    (home / "pom.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>castellan</groupId><artifactId>interop</artifactId>"
        f"<version>1</version><dependencies>{dependencies}</dependencies></project>")
    shutil.rmtree(home / "libs", ignore_errors=True)
    run = subprocess.run([maven, "-q", "-B", "dependency:copy-dependencies", f"-DoutputDirectory={home}/libs"], cwd=home,
                         env={**os.environ, "MAVEN_OPTS": f"{os.environ.get('MAVEN_OPTS', '')} -XX:TieredStopAtLevel=1"},
                         capture_output=True, text=True, timeout=900)
    if run.returncode:
        reason = next((line for line in run.stdout.splitlines() if "ERROR" in line), "no reason given")
        _absent[name, kafka] = f"needs Apache Kafka {kafka} from Maven: {reason[:200]}"
        skip(_absent[name, kafka])
    (home / "complete").touch()


def class_path(version=VERSION, name="kafka"):
    return f"{libraries(version, name)}/*"


def java(*arguments, heap="256m", quick=True, version=VERSION, name="kafka"):
    """The argv of a Java program on Kafka's class path. quick: the first compiler only, for programs that live for seconds."""
    # bench/warm_up.py reads the CPU time of the compiler threads, so they must not end.
    flags = QUICK if quick else ["-XX:+UseG1GC", "-XX:-UseDynamicNumberOfCompilerThreads"]
    if quick and (version, name) == (VERSION, "kafka") and CLASS_ARCHIVE.exists():
        flags = [*flags, f"-XX:SharedArchiveFile={CLASS_ARCHIVE}"]
    return ["java", f"-Xmx{heap}", *flags, "-XX:-UsePerfData", "-Djava.awt.headless=true", f"-Dlog4j2.configurationFile={LOGGING}",
            f"-Dcastellan.level={os.environ.get('KAFKA_LOG_LEVEL', 'WARN')}", "-cp", class_path(version, name), *map(str, arguments)]
