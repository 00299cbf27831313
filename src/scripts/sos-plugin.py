# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes `sos report` collect the cluster's data where Systole's packages have replaced Debian's.

sos enables its own plugin by the names of installed packages, and ignores what a package provides.
"""

import os
import subprocess

from sos.report.plugins.pacemaker import DebianPacemaker


class Systole(DebianPacemaker):
    short_desc = "Pacemaker cluster resource manager by Systole"
    plugin_name = "systole"

    def check_enabled(self) -> bool:
        # The same data is not collected twice.
        return not super().check_enabled()

    def postproc(self) -> None:
        """Hides the secrets in the logs and outputs that sos has collected beside the result of crm_report."""
        super().postproc()
        if not self.get_option("crm_scrub"):
            return

        names = [file["dstpath"] for file in self.copied_files]
        names += [os.path.join(self.commons["cmddir"], run["file"]) for run in self.executed_commands if run["file"]]
        paths = [self.archive.dest_path(name) for name in names]

        # A link may lead out of the archive. A file that keeps its secrets must not stay in it.
        for path in [path for path in paths if os.path.isfile(path) and not os.path.islink(path)]:
            if subprocess.run(["crm_report", "--scrub", "--", path], check=False).returncode != 0:
                os.remove(path)
