// CodeMirror, as the editor for a text area. Tab leaves it, as it leaves any field.

import * as codeMirror from "../vendor/codemirror/codemirror.js";
import { standIns } from "./stand-ins.js";

const { Decoration, EditorState, EditorView, GutterMarker, RangeSet, StateEffect, StateField } = codeMirror;
const GRAPHQL_KEYWORDS =
  /(?:type|query|mutation|subscription|input|enum|interface|union|scalar|schema|fragment|on|extend|implements|directive)\b/;
const graphql = codeMirror.simpleMode({
  start: [
    { regex: /#.*/, token: "comment" },
    { regex: /"(?:[^\\"]|\\.)*"?/, token: "string" },
    { regex: GRAPHQL_KEYWORDS, token: "keyword" },
    { regex: /\d+/, token: "number" },
    { regex: /\w+/ },
  ],
});
const MODES = { json: codeMirror.json, proto: codeMirror.protobuf, graphql, yaml: codeMirror.yaml };

// The page's policy refuses the style element that CodeMirror would add. The layer lets the console's styles win.
const sheet = new CSSStyleSheet();
document.adoptedStyleSheets.push(sheet);
codeMirror.StyleModule.mount = (_, modules) => {
  sheet.replaceSync(`@layer { ${modules.map((module) => module.getRules()).join("\n")} }`);
};

const severitiesEffect = StateEffect.define();

// Returns an extension that gives the lines with findings their class, in the text or in the gutter.
function trackMarks(facet, buildMark) {
  return StateField.define({
    create: () => RangeSet.empty,
    update(marks, { effects, changes, newDoc }) {
      const severities = effects.find((effect) => effect.is(severitiesEffect))?.value;
      if (!severities) return marks.map(changes);
      const lines = Object.entries(severities).filter(([number]) => number >= 1 && number <= newDoc.lines);
      const ranges = lines.map(([number, severity]) => buildMark(`has-${severity}`).range(newDoc.line(+number).from));
      return RangeSet.of(ranges, true);
    },
    provide: (field) => facet.from(field),
  });
}

function listExtensions(textarea) {
  const mode = MODES[textarea.dataset.language];
  return [
    mode ? codeMirror.StreamLanguage.define(mode) : [],
    codeMirror.syntaxHighlighting(codeMirror.classHighlighter),
    codeMirror.lineNumbers(),
    codeMirror.history(),
    codeMirror.keymap.of([...codeMirror.standardKeymap, ...codeMirror.historyKeymap]),
    textarea.matches(".entry") ? EditorView.lineWrapping : [],
    trackMarks(EditorView.decorations, (name) => Decoration.line({ class: name })),
    trackMarks(codeMirror.gutterLineClass, (name) => Object.assign(new GutterMarker(), { elementClass: name })),
    EditorView.contentAttributes.of({
      "aria-label": textarea.ariaLabel ?? textarea.labels[0].textContent,
      "aria-describedby": textarea.getAttribute("aria-describedby") ?? "",
      tabindex: "0",
    }),
    EditorView.updateListener.of(({ docChanged, state }) => {
      if (docChanged) standIns.report(textarea, state.doc.toString());
    }),
    EditorView.domEventHandlers({ blur: () => void textarea.dispatchEvent(new Event("change", { bubbles: true })) }),
  ];
}

export function buildEditor(textarea) {
  const extensions = listExtensions(textarea);
  const view = new EditorView({ doc: textarea.value, extensions, root: document });
  view.dom.addEventListener("input", (event) => event.stopPropagation());
  textarea.after(view.dom);
  return {
    setText: (text) => view.setState(EditorState.create({ doc: text, extensions })),
    select(start, end) {
      const { length } = view.state.doc;
      const selection = { anchor: Math.min(start, length), head: Math.min(end, length) };
      view.dispatch({ selection, scrollIntoView: view.hasFocus && end > 0 });
    },
    type: (text) => view.dispatch(view.state.replaceSelection(text), { userEvent: "input.type", scrollIntoView: true }),
    focus: () => view.focus(),
    destroy: () => view.destroy(),
    markLines: (severities) => view.dispatch({ effects: severitiesEffect.of(severities) }),
  };
}
