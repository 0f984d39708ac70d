// The pastes into prose that the registry is converting or storing.

import { connection } from "./connection.js";
import { documentPage } from "./reading.js";

export const pastes = {
  // A promise while there are any.
  running: null,

  // Calls `insert` with the reply, once the page has any new attachments. The field stays open until then.
  send(element, content, insert) {
    const sendAndInsert = async () => {
      const reply = await connection.request(`${documentPage.root.dataset.url}paste/`, content);
      if (reply.has_attached) await documentPage.redraw();
      insert(reply);
    };
    element.ariaBusy = "true";
    const running = Promise.allSettled([this.running, sendAndInsert()]).then(() => {
      if (this.running !== running) return;
      this.running = null;
      element.ariaBusy = null;
      document.dispatchEvent(new Event("document:pasted"));
    });
    this.running = running;
  },
};
