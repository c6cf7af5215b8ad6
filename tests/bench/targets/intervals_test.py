"""tests/bench/run runs these before it measures."""

import unittest

from .intervals import ratios_of, verdict_of


def verdict(ours, baseline, limit, is_minimum=False):
    return verdict_of(ratios_of(list(zip(ours, baseline))), limit, is_minimum)


class Verdicts(unittest.TestCase):
    STEADY = [1.0, 1.01, 0.99, 1.02, 0.98, 1.0]

    def test_a_good_mean_with_a_wide_interval_is_not_met(self):
        self.assertEqual(verdict([0.6, 1.6, 0.7, 1.5, 1.0, 0.9], self.STEADY, 1.2), "undecided")

    def test_the_whole_interval_decides(self):
        ours = [1.1, 1.12, 1.08, 1.1, 1.11, 1.09]
        self.assertEqual([verdict(ours, self.STEADY, limit) for limit in (1.2, 1.0)], ["met", "missed"])
        self.assertEqual([verdict(ours, self.STEADY, limit, True) for limit in (1.2, 1.0)], ["missed", "met"])

    def test_a_slow_mode_of_the_baseline_does_not_help(self):
        baseline = [0.2, 7.1, 0.21, 7.0, 7.2, 0.19]
        self.assertEqual([round(one.value, 1) for one in ratios_of(list(zip(self.STEADY, baseline)))], [5.0, 0.1])
        self.assertEqual(verdict(self.STEADY, baseline, 1.5), "undecided")

    def test_few_rounds_give_no_verdict(self):
        self.assertEqual(verdict([1, 1.01, 1.02], self.STEADY, 2), "too few rounds")
