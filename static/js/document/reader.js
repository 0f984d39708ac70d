// What every reader of the document loads.

import "./reading.js";
import "./comments.js";
import "./mentions.js";
import "./margin.js";
import "./value-menu.js";
