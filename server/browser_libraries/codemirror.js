// What static/js/code-view.js uses of CodeMirror. `make assets` bundles it.

export { history, historyKeymap, standardKeymap } from "@codemirror/commands";
export { StreamLanguage, syntaxHighlighting } from "@codemirror/language";
export { json } from "@codemirror/legacy-modes/mode/javascript";
export { protobuf } from "@codemirror/legacy-modes/mode/protobuf";
export { simpleMode } from "@codemirror/legacy-modes/mode/simple-mode";
export { yaml } from "@codemirror/legacy-modes/mode/yaml";
export { EditorState, RangeSet, StateEffect, StateField } from "@codemirror/state";
export { Decoration, EditorView, GutterMarker, gutterLineClass, keymap, lineNumbers } from "@codemirror/view";
export { classHighlighter } from "@lezer/highlight";
export { StyleModule } from "style-mod";
