"""Runs check_backups.py with real schedules and given answers of pgBackRest. It starts in the collection's directory."""

import calendar
import json
import os
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, "roles/backup/files")
import check_backups

# The schedules are in the host's time zone, which is two hours ahead of UTC here.
os.environ["TZ"] = "SAST-2"
time.tzset()


def at(day: int, hour: float) -> int:
    """Day 3 is a Sunday."""
    return calendar.timegm((2027, 1, day, 0, 0, 0)) + int((hour - 2) * 3600)


class BackupCheck(unittest.TestCase):
    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["PATH"] = f"{self.home}:{os.defpath}"
        check_backups.UNITS = check_backups.RUNNING = check_backups.BEGUN = self.home
        self.write("primacy-backup-full.timer", at(1, 12), "OnCalendar=Sun 01:00\n")
        self.write("primacy-backup-diff.timer", at(1, 12), "OnCalendar=Mon..Sat 01:00\n")
        self.write("pgbackrest", 0, f"#!/bin/sh\ncat {self.home}/info\n").chmod(0o755)
        self.stanza = dict(status=dict(code=0), db=[dict(id=1)], backup=[])

    def write(self, name: str, mtime: int, text: str = "") -> Path:
        file = self.home / name
        file.write_text(text)
        os.utime(file, (mtime, mtime))
        return file

    def back_up(self, kind: str, start: int, stop: int) -> None:
        self.stanza["backup"].append(dict(type=kind, database=dict(id=1), timestamp=dict(start=start, stop=stop)))

    def check(self, now: int) -> str:
        self.write("info", 0, json.dumps([self.stanza]))
        return "\n".join(check_backups.check("orders", now))

    def test_nothing_is_missing_until_the_first_backup_is_due(self) -> None:
        self.assertEqual(self.check(at(2, 1.05)), "")
        self.assertRegex(self.check(at(2, 1.1)), "^problem: the differential backup that was due on Sat 2027-01-02 01:00 SAST .* could not be restored")

    def test_a_new_service_or_schedule_asks_for_no_earlier_backup(self) -> None:
        self.write("primacy-backup-full.service", at(5, 12))
        self.write("primacy-backup-diff.service", at(5, 12))
        self.assertEqual(self.check(at(5, 13)), "")
        self.write("primacy-backup-diff.timer", at(7, 12), "OnCalendar=daily\n")
        self.assertEqual(self.check(at(7, 13)), "")

    def test_without_timers_only_the_age_is_told(self) -> None:
        for timer in self.home.glob("*.timer"):
            timer.unlink()
        self.back_up("full", at(2, 1), at(2, 2))
        self.assertEqual(self.check(at(30, 0)), str(at(2, 2)))

    def test_a_failure_counts_at_once_and_until_a_later_backup(self) -> None:
        self.back_up("full", at(3, 1), at(3, 2))
        self.write("diff", at(3, 9))
        self.assertRegex(self.check(at(3, 9)), f"^{at(3, 2)}\nproblem: the differential backup of Sun 2027-01-03 09:00 SAST has failed")
        self.back_up("incr", at(3, 10), at(3, 11))
        self.assertEqual(self.check(at(3, 12)), str(at(3, 11)))

    def test_no_differential_backup_makes_up_for_a_full_one(self) -> None:
        self.back_up("full", at(2, 1), at(2, 2))
        self.back_up("diff", at(4, 1), at(4, 2))
        self.write("primacy-backup-diff", at(5, 1))
        self.assertRegex(self.check(at(5, 2)), "the full backup that was due on Sun .* start --no-block primacy-backup-full")

    def test_a_long_backup_is_no_problem_until_it_takes_twice_the_usual_time(self) -> None:
        self.back_up("full", at(1, 13), at(2, 9))
        self.write("full", at(3, 1))
        self.write("primacy-backup-full", at(3, 1))
        self.assertEqual(self.check(at(4, 16)), str(at(2, 9)))
        self.assertIn("may hang", self.check(at(4, 18)))

    def test_a_backup_from_before_a_major_upgrade_is_neither_fresh_nor_missing(self) -> None:
        self.back_up("full", at(3, 1), at(3, 2))
        self.stanza["db"].append(dict(id=2))
        self.assertEqual(self.check(at(3, 12)), "")

    def test_an_unreadable_repository_is_a_problem(self) -> None:
        self.stanza["status"]["code"] = 99
        self.assertRegex(self.check(at(1, 13)), "^problem: pgBackRest cannot read")


unittest.main()
