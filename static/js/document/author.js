// What its authors load too. A module tells those that import it of news by an event, such as `document:answered`.

import "./writing.js";
import "./keys.js";
import "./paste-dialog.js";
import "./submit-dialog.js";
import "./value-menu.js";
