// What static/js/prose uses of Tiptap, and the parser that the server has in Python. `make assets` bundles them.

export { Editor, Extension, InputRule, Mark, markInputRule, Node } from "@tiptap/core";
export { Blockquote } from "@tiptap/extension-blockquote";
export { Bold } from "@tiptap/extension-bold";
export { Code } from "@tiptap/extension-code";
export { CodeBlock } from "@tiptap/extension-code-block";
export { Document } from "@tiptap/extension-document";
export { HardBreak } from "@tiptap/extension-hard-break";
export { Heading } from "@tiptap/extension-heading";
export { HorizontalRule } from "@tiptap/extension-horizontal-rule";
export { Italic } from "@tiptap/extension-italic";
export { Link } from "@tiptap/extension-link";
export { BulletList, ListItem, ListKeymap, OrderedList } from "@tiptap/extension-list";
export { Paragraph } from "@tiptap/extension-paragraph";
export { Strike } from "@tiptap/extension-strike";
export { Table, TableCell, TableHeader, TableRow } from "@tiptap/extension-table";
export { Text } from "@tiptap/extension-text";
export { Focus, Gapcursor, Placeholder, TrailingNode, UndoRedo } from "@tiptap/extensions";
export { DOMParser as NodeParser, Fragment, Slice } from "@tiptap/pm/model";
export { EditorState, Plugin, TextSelection } from "@tiptap/pm/state";
export { default as MarkdownIt } from "markdown-it";
