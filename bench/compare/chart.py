"""Draws the CPU of the kinds this and fabric: python3 bench/compare/chart.py ROUNDS.jsonl > CHART.svg"""
import statistics
import sys
from html import escape

from report import columns, read_rows

WIDTH, BARS_LEFT, BARS_WIDTH, HEAD_HEIGHT, ROW_HEIGHT = 760, 250, 420, 62, 26
# The chart has its own background, because a page's theme can differ from the browser's.
STYLE = """<style>
text { fill: #1f2328 } .page { fill: #fff } .fabric { fill: #dde1e6 } .this { fill: #7a3fb0 }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 } .page { fill: #0d1117 } .fabric { fill: #343b45 } .this { fill: #b78af0 }
}
</style>"""


def text(x: float, top: int, words: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{top + 14}" text-anchor="{anchor}">{escape(words)}</text>'


def bar(top: int, width: float, kind: str) -> str:
    return f'<rect class="{kind}" x="{BARS_LEFT}" y="{top}" width="{width:.0f}" height="19"/>'


def draw(shares: dict[str, float]) -> str:
    """Draws a bar for each call's share of Fabric's CPU."""
    title = "CPU for each call, as a share of what Fabric's peer needs"
    height = HEAD_HEIGHT + ROW_HEIGHT * len(shares) + 4
    whole = BARS_WIDTH / max(1, *shares.values())
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}" '
             'font-family="sans-serif" font-size="13">', f"<title>{title}</title>", STYLE,
             '<rect class="page" width="100%" height="100%"/>',
             f'<g font-weight="bold">{text(BARS_LEFT, 8, title)}</g>',
             text(BARS_LEFT, 38, "Grapevine"), text(BARS_LEFT + whole, 38, "Fabric: 100 %", "end")]
    for number, (call, share) in enumerate(shares.items()):
        top = HEAD_HEIGHT + ROW_HEIGHT * number
        lines += [text(BARS_LEFT - 10, top, call, "end"), bar(top, whole, "fabric"),
                  bar(top, whole * share, "this"),
                  text(BARS_LEFT + whole * share + 6, top, f"{100 * share:.0f} %")]
    return "\n".join([*lines, "</svg>"])


def main(path: str) -> None:
    shares = {call: statistics.mean(columns(kinds["this"])["CPU"]) / statistics.mean(columns(kinds["fabric"])["CPU"])
              for call, kinds in read_rows(path).items() if "this" in kinds and "fabric" in kinds}
    if not shares:
        sys.exit(f"{path} has no row with both kinds; run bench/compare with --kinds this fabric")
    print(draw(shares))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
