"""Ratios with their 95 % intervals, and what they say of a target. Times are compared by their logarithms."""

import math
from dataclasses import dataclass

from scipy import stats

ROUNDS_MIN = 5
# A baseline has two modes when no value lies in a gap of this factor, with two rounds or more on each side.
GAP_BETWEEN_MODES = 2.5


@dataclass(frozen=True)
class Ratio:
    ours: float  # geometric means
    baseline: float
    low: float
    high: float
    rounds: int  # of the baseline

    @property
    def value(self):
        return self.ours / self.baseline

    def is_within(self, share):
        return self.high / self.low <= (1 + share) ** 2

    def overlaps(self, other):
        return self.low <= other.high and other.low <= self.high


def modes_of(values):
    values = sorted(values)
    gaps = [(values[k] / values[k - 1], k) for k in range(2, len(values) - 1)]
    widest, at = max(gaps, default=(1, 0))
    return [values[:at], values[at:]] if widest >= GAP_BETWEEN_MODES else [values]


def ratios_of(rounds):
    """One for each mode of the baseline, the lower mode first. `rounds`: pairs (ours, baseline), two or more."""
    ours, baseline = zip(*rounds)
    modes = modes_of(baseline)

    def logarithms(values):
        return [math.log(value) for value in values]

    def ratio(mode):
        # The two sides of a round have met the same drift of the machine, but not the same mode.
        test = (stats.ttest_rel(logarithms(ours), logarithms(baseline)) if len(modes) == 1 else
                stats.ttest_ind(logarithms(ours), logarithms(mode), equal_var=False))
        low, high = test.confidence_interval(0.95)
        return Ratio(stats.gmean(ours), stats.gmean(mode), math.exp(low), math.exp(high), len(mode))

    return [ratio(mode) for mode in modes]


def verdict_of(ratios, limit, is_minimum):
    """"met" and "missed" need the whole interval, against every mode."""
    if sum(ratio.rounds for ratio in ratios) < ROUNDS_MIN:
        return "too few rounds"
    if all(ratio.low >= limit if is_minimum else ratio.high <= limit for ratio in ratios):
        return "met"
    if all(ratio.high < limit if is_minimum else ratio.low > limit for ratio in ratios):
        return "missed"
    return "undecided"
