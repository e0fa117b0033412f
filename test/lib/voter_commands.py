# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The cases of `castellan quorum add`, `remove` and `replace` that hold under the controllers of both programs."""

import shutil
import subprocess
import unittest

from lib.operating import castellan, command_of
from lib.quorum import Controller, Creator, Quorum


def replace_disk(controller: Controller) -> None:
    controller.kill()
    shutil.rmtree(controller.data)
    controller.initial = ["--no-initial-controllers"]
    controller.format()
    controller.start()


def kill_after_first_step(line: str) -> str:
    with subprocess.Popen(command_of(line), stdout=subprocess.PIPE, text=True) as tool:
        assert tool.stdout
        first: str = tool.stdout.readline()
        tool.kill()
    return first


def change_voters_under_load(case: unittest.TestCase, quorum: Quorum) -> None:
    at = f"-b {quorum.broker.bootstrap}"
    with Creator(quorum, pause=0.05) as load:
        replace_disk(quorum.controllers[2])
        case.assertIn("castellan quorum replace 3", castellan(f"quorum add 3 {at}", 1))
        planned = castellan(f"quorum replace 3 --dry-run {at}")
        case.assertRegex(planned, "(?s)^Would remove voter 3 .*Would add voter 3 .*Afterwards: .* tolerates 1 failure")
        case.assertRegex(kill_after_first_step(f"quorum replace 3 {at}"), "^Removed voter 3")
        case.assertIn("3 voters (1, 2, 3), and tolerates 1 failure", castellan(f"quorum replace 3 {at}"))
        case.assertIn(quorum.controllers[2].written_directory_id(), quorum.status()["CurrentVoters"])
        case.assertIn("Nothing was changed", castellan(f"quorum replace 3 {at}"))

        quorum.new_controller(4)
        case.assertIn("4 voters (1, 2, 3, 4), and tolerates 1 failure", castellan(f"quorum add 4 {at}"))
        leader = quorum.leader()
        case.assertIn("has 3 voters", castellan(f"quorum remove {leader.node_id} {at}"))
        case.assertIn("is not a voter", castellan(f"quorum remove {leader.node_id} {at}"))
        leader.kill()

        stopped, running = [one for one in quorum.controllers if one.running() and one is not quorum.leader()]
        stopped.kill()
        refusal = castellan(f"quorum remove {running.node_id} {at}", 1)
        case.assertIn(f"these voters do not run: {stopped.node_id}", refusal)
        load.wait_for_more()
    quorum.wait_for_topics(load.acknowledged)
