// Builds the control for a value from what the page has, without a request.

export const controls = {
  catalog: JSON.parse(document.getElementById("field-descriptions")?.textContent ?? "{}"),

  create(tag, properties, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(...children);
    return element;
  },

  describePlace(place) {
    return this.catalog.descriptions[this.catalog.positions[place.replace(/~[\w-]+/g, "*")]] ?? {};
  },

  describe({ dataset }) {
    return dataset.field ? JSON.parse(dataset.field) : this.describePlace(dataset.place);
  },

  getLabel(value) {
    const { label } = this.describe(value);
    const row = value.closest("[data-row]");
    return row ? `${row.dataset.title}: ${label}` : label;
  },

  getText(value) {
    return value.querySelector(".entry")?.value ?? value.dataset.text;
  },

  nameEntry(value) {
    const entry = value.querySelector(".entry");
    if (!entry) return;
    const { address } = value.dataset;
    Object.assign(entry, { id: `field-${address}`, name: address, ariaLabel: this.getLabel(value) });
    // Whoever types a unit means that one.
    const unit = value.querySelector(".unit");
    if (unit) unit.hidden = /[\p{L}%"”?]\s*$/u.test(entry.value);
  },

  // A bare time has the unit that stands beside it. That stays while the field is open, whatever is saved meanwhile.
  addUnit(value, text) {
    const unit = value.querySelector(".unit")?.textContent.trim();
    const isNeeded = unit && this.describe(value).isTime && /\d\s*$/.test(text);
    return isNeeded ? `${text.trimEnd()} ${unit}` : text;
  },

  removeUnit(text, unit) {
    return unit && text.endsWith(unit) ? text.slice(0, -unit.length).trimEnd() : text;
  },

  // Tells a screen reader that a value can be edited, and lets Tab reach it.
  // A button would hide the links and the structure within it.
  tellRole(value) {
    value.tabIndex = value.field || value.closest("tr.is-new > td + td") ? -1 : 0;
    if (value.field) {
      for (const name of ["role", "aria-roledescription", "aria-label"]) value.removeAttribute(name);
      return;
    }
    const hasStructure = value.matches(".is-code") || value.querySelector("a, summary, .free-text");
    value.setAttribute("role", hasStructure ? "group" : "button");
    value.setAttribute("aria-roledescription", value.matches(".is-blank, .is-new") ? "editable blank" : "editable");
    if (value.matches(".is-new")) value.ariaLabel = this.describe(value).label;
  },

  // Returns a choice as people read it, and any other text as it is.
  toWords({ choices = [] }, text) {
    return new Map(choices).get(text) ?? text;
  },

  build(description, blank) {
    const { kind, choices, answers = [], language } = description;
    if (choices) {
      const options = [["", blank || "—"], ...choices, ...answers].map(([choice, label]) => new Option(label, choice));
      return this.create("select", { className: "entry" }, ...options);
    }
    if (kind !== "prose" && kind !== "code") {
      return this.create("input", { type: "text", className: "entry", placeholder: blank });
    }
    const textarea = this.create("textarea", { className: `entry is-${kind}`, placeholder: blank, rows: 1 });
    if (language === "markdown") textarea.dataset.prose = "";
    else if (language) textarea.dataset.language = language;
    return textarea;
  },

  // A reset copy has the original texts as the browser read them, which `defaultValue` doesn't.
  listChanged(block) {
    const copy = block.cloneNode(true);
    for (const form of copy.querySelectorAll("form")) form.reset();
    const originals = copy.querySelectorAll(".entry");
    return [...block.querySelectorAll(".entry")].filter((entry, index) => entry.value !== originals[index].value);
  },

  // Text that is no choice stays until someone changes it.
  setText(entry, text) {
    if (entry.options && ![...entry.options].some(({ value }) => value === text)) entry.add(new Option(text, text));
    if (entry.value !== text) entry.value = text;
    this.fit(entry);
  },

  // Only the old command keeps the field's own undo, and it needs the focus.
  replaceText(entry, text, start = entry.selectionStart, end = entry.selectionEnd) {
    entry.setSelectionRange(start, end);
    if (entry === document.activeElement && text && document.execCommand("insertText", false, text)) return;
    entry.setRangeText(text, start, end, "end");
    entry.dispatchEvent(new Event("input", { bubbles: true }));
  },

  // Older browsers don't size a field by its text.
  fit(entry) {
    if (CSS.supports("field-sizing", "content") || entry.options || entry.dataset.language) return;
    if (entry.matches("input")) {
      entry.size = Math.min(Math.max((entry.value || entry.placeholder).length + 1, 3), 60);
      return;
    }
    entry.rows = 1;
    while (entry.rows < 24 && entry.scrollHeight > entry.clientHeight + 2) entry.rows += 1;
  },
};
