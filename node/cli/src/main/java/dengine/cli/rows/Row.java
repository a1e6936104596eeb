package dengine.cli.rows;

import dengine.proto.v1.RowChange;

/// A row of an imported file.
///
/// @param number its position among the selected rows, from 0
record Row(long number, long line, RowChange change) {}
