// The layout of the PDF export. All content arrives as JSON, so users' text is never read as Typst markup.
#let content = json(bytes(sys.inputs.document))
#let (year, month, day) = content.date.split("-").map(int)
#let (quiet, rule, wash, accent) = (rgb("#4a515a"), rgb("#dfe2e6"), rgb("#f6f7f8"), rgb("#2250c8"))

#set document(title: content.title, author: content.author, date: datetime(year: year, month: month, day: day))
#set text(size: 10.5pt, lang: "en", ligatures: false)
#set page(
  margin: (x: 16mm, y: 20mm),
  header: context if counter(page).get().first() > 1 { text(8.5pt, quiet)[#content.title #h(1fr) #content.header] },
  footer: context text(8pt, quiet)[#content.footer #h(1fr) #counter(page).display("1 of 1", both: true)],
)
#show heading: set block(above: 1.5em, below: 0.8em)
#show heading.where(level: 1): set text(16pt, accent)
#show heading.where(level: 2): set text(13.5pt)
#show heading.where(level: 3): set text(12pt)
#show heading.where(level: 4): set text(accent)
#set par(spacing: 0.9em)
// This font comes with Typst. Among the system's fonts, it may choose one that lacks the empty box.
#show regex("[☐☑☒]"): set text(font: "DejaVu Sans Mono")
#show link: set text(accent)
#set table(stroke: (x: none, y: 0.5pt + rule), inset: (x: 3pt, y: 3.5pt))

// Lets long words, such as addresses and topic names, continue on the next line.
#let breaking(length, body) = {
  show regex("\\S{" + str(length) + ",}"): word => word.text.matches(regex("[^._/-]{1,12}[._/-]?|.")).map(part => box(part.text)).join()
  body
}
// Each paragraph and cell runs in the direction of its first letter.
#let starts-at-right = regex("^\\P{L}*[\\p{Arabic}\\p{Hebrew}\\p{Syriac}\\p{Thaana}\\p{Nko}]")
#let is-rtl(cell) = cell.map(run => run.first()).sum(default: "").contains(starts-at-right)
#let directed(cell, body) = if is-rtl(cell) {
  set text(dir: rtl)
  block(width: 100%, align(start, body))
} else { body }
#let styled-runs(cell) = for (words, is-bold, is-italic, is-code, url) in cell {
  let styled = if is-code { raw(words) } else { text(words) }
  if is-bold { styled = strong(styled) }
  if is-italic { styled = emph(styled) }
  if url != "" and url.len() < 2000 { link(url, styled) } else { styled }
}
#let runs(cell) = directed(cell, styled-runs(cell))
#let picture(part) = align(center, image(part.picture, width: part.size.first() * 1mm, alt: part.text))
#let columns(part) = part.widths.map(share => share * 1fr)
#let pairs(part) = breaking(40, table(
  columns: columns(part),
  ..part.rows.map(((label, value)) => (text(quiet, runs(label)), runs(value))).flatten(),
))

#let print(part) = if part.kind == "heading" {
  set text(dir: rtl) if part.text.contains(starts-at-right)
  let remark = if part.legend != "" { text(10.5pt, quiet, weight: "regular", " " + part.legend) }
  show heading: set block(sticky: false, above: 1em) if remark != none
  heading(level: part.level, breaking(50, text(part.text)) + remark)
} else if part.kind == "code" {
  // Lines of up to 130 characters fit, so that drawings made of characters keep their shape.
  let longest = calc.max(..part.text.split("\n").map(line => line.clusters().len()))
  show raw: set text(if longest > 96 { 6pt } else { 8pt })
  let is-long = part.text.split("\n").len() > 20 or part.text.len() > 2000
  block(breakable: is-long, width: 100%, fill: wash, inset: 7pt, radius: 3pt, breaking(100, raw(part.text, block: true)))
} else if part.kind == "picture" {
  picture(part)
  if part.legend != "" { breaking(60, par(text(8.5pt, quiet, part.legend))) }
} else if part.kind == "item" {
  set text(dir: rtl) if is-rtl(part.rows.first().first())
  let row = grid(columns: (part.level * 6mm, 1fr), align: (end, start), gutter: 2mm, part.text, runs(part.rows.first().first()))
  block(spacing: 0.7em, breaking(60, row))
} else if part.kind == "pairs" {
  set text(9.5pt)
  block(breakable: part.rows.len() > 12 or part.rows.any(row => repr(row).len() > 1500), pairs(part))
} else if part.kind == "table" {
  let (head, ..body) = part.rows.map(row => row.map(runs))
  set text(part.font_pt * 1pt)
  set table(fill: (_, row) => if row == 0 { wash })
  show: block.with(breakable: body.len() > 6 or part.rows.any(row => repr(row).len() > 1500))
  breaking(25, table(columns: columns(part), table.header(..head.map(strong)), ..body.flatten()))
} else {
  let cell = part.rows.first().first()
  directed(cell, breaking(60, par(styled-runs(cell))))
}

#if content.logo != none { image(content.logo.picture, height: 16mm, alt: content.logo.text) }
#if content.organisation != "" { block(text(12pt, quiet, content.organisation)) }
#v(55mm)
#text(14pt, quiet)[Integration design]
#show title: set text(26pt)
#directed(((content.title,),), title(content.title))
#v(10mm)
#pairs(content.facts)
#pagebreak()
#show outline.entry.where(level: 1): set block(above: 0.9em)
#outline(depth: if content.blocks.filter(part => part.kind == "heading" and part.level <= 3).len() > 48 { 2 } else { 3 })

#let print-all(parts) = for part in parts {
  if part.keeps_with_next and part.kind != "heading" {
    block(sticky: true, breakable: part.kind == "table", width: 100%, print(part))
  } else {
    print(part)
  }
}
#let first = 0
#for (next, part) in content.blocks.enumerate(start: 1) {
  if next == content.blocks.len() or content.blocks.at(next).is_sideways != part.is_sideways {
    page(flipped: part.is_sideways, print-all(content.blocks.slice(first, next)))
    first = next
  }
}
