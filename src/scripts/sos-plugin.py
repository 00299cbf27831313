# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes `sos report` collect the cluster's data where Systole's packages have replaced Debian's.

sos enables its own plugin by the names of installed packages, and ignores what a package provides.
"""

from sos.report.plugins.pacemaker import DebianPacemaker


class Systole(DebianPacemaker):
    short_desc = "Pacemaker cluster resource manager by Systole"
    plugin_name = "systole"

    def check_enabled(self) -> bool:
        # The same data is not collected twice.
        return not super().check_enabled()
