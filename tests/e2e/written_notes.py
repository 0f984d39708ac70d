"""Notes in the many spellings that Markdown allows, from a seed."""

import itertools
import random
import textwrap

PHRASES = (
    *("{}", "{} {}", "**{}**", "__{}__", "_{}_", "*{} **{}** {}*", "***{}***", "~~{}~~", "`{}`", "`` {} `x` ``"),
    *("`{}  {}`", "**`{}`** {}", "[{}](https://a.example/x_y_z)", '[{} `{}`](<my file.pdf> "Its title")', "[{}][one]"),
    *("<https://a.example/?a=1&b=2>", "https://a.example/_cat/a_b_/c", "![{}](flow.png)", "[{}](#the-scope)"),
    *(r"C:\data\_in\*.csv", r"\\server\share\#1", r"{}\*{}\*", r"\[{}\]", r"a\\b", "order_line_id", "2 * 3 * 4"),
    *("&lt;b&gt; {}", "&amp;amp;", "&copy;", "AT&T", "<token>", "<!-- {} -->", "a < b", "H<sub>{}</sub>O", "<u>{}</u>"),
    *("<kbd>{}</kbd>", "<b>{}:</b>x", '<span lang="nl">{}</span>', "{}<br>{}", "größer 中文 🙂", "#1", "[x]"),
    *("1.", "-", "**{}**, ({})", "a&nbsp;b", r"x \| y", "@Ben Osei", "[{}](confluence:page)", "$5_000_000", "<time>"),
)  # fmt: skip


class Notes:
    """Each `{}` becomes a word that the note has only once, such as w17q."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.words = (f"w{number}q" for number in itertools.count(1))

    def write_note(self):
        blocks = [self.write_block() for _ in range(8)]
        blocks.insert(self.random.randrange(9), "\n[one]: https://one.example/\n")
        gaps = self.random.choices(["\n\n", "\n\n\n", "\n", "\n \n"], [6, 1, 2, 1], k=len(blocks))
        return "".join(block + gap for block, gap in zip(blocks, gaps, strict=True)).strip()

    def write_line(self):
        phrases = self.random.choices(PHRASES, k=self.random.randint(0, 3))
        phrases.insert(self.random.randint(0, len(phrases)), "{}")
        line = " ".join(phrases)
        return line.format(*itertools.islice(self.words, line.count("{}")))

    def write_block(self, depth=0):
        line, choose = self.write_line, self.random.choice
        writers = [
            lambda: line() + choose([" ", "\n", "  \n", "\\\n"]) + line(),
            lambda: choose(["# {}", "### {} ###", "{}\n===", "{}\n---"]).format(line()),
            lambda: choose(["```json title=a\n{}\n\n  {}\n```", "~~~\n{}\n```\n{}\n~~~", "    {}\n    {}"]).format(
                line(), line()
            ),
            lambda: choose(["***", "___", f"<details><summary>{line()}</summary></details>"]),
            self.write_table,
        ]
        if depth < 2:
            writers += [lambda: self.write_list(depth)] * 2
            writers.append(lambda: textwrap.indent(f"{line()}\n\n{self.write_block(depth + 1)}", "> ", bool))
        return choose(writers)()

    def write_list(self, depth):
        marker, gap = self.random.choice(["-", "*", "+", "1.", "7)"]), self.random.choice(["\n", "\n", "\n\n"])
        items = []
        for _ in range(self.random.randint(1, 3)):
            text = self.random.choice(["", "", "[ ] ", "[x] ", "[X] "]) + self.write_line()
            if self.random.random() < 0.3:
                text += gap + self.write_block(depth + 1)
            items.append(f"{marker} {textwrap.indent(text, ' ' * (len(marker) + 1)).lstrip()}")
        return gap.join(items)

    def write_table(self):
        rows = [f"{self.write_line()} | {self.write_line()}", self.random.choice(["--|--", ":---: | ---:"])]
        for _ in range(2):
            width = self.random.choices([1, 2, 3], [1, 8, 1])[0]
            rows.append(" |   ".join(self.write_line() for _ in range(width)))
        return "\n".join(f"| {row} |" for row in rows)
