"""The blocks of the document. A block is a part of the record, without the blocks inside it."""
