// Keeps the forms of open blocks in this browser until they are saved.

globalThis.unsavedBlocks = {
  prefix: `unsaved-block:${documentPage.root.dataset.person}:${documentPage.root.dataset.url}:`,

  // Each open block has its own key, so that two tabs don't overwrite each other.
  createKey() {
    return `${this.prefix}${Date.now()}-${Math.random()}`;
  },

  // Returns whether the browser had room for it. Without a snapshot, the key is forgotten.
  store(key, snapshot) {
    try {
      if (snapshot) localStorage.setItem(key, JSON.stringify(snapshot));
      else localStorage.removeItem(key);
      return true;
    } catch {
      return false;
    }
  },

  list() {
    try {
      const keys = Object.keys(localStorage).filter((key) => key.startsWith(this.prefix));
      return keys.sort().map((key) => ({ key, ...JSON.parse(localStorage.getItem(key)) }));
    } catch {
      return [];
    }
  },

  // `restore` gets each snapshot of an earlier visit, and returns whether it is back on the page.
  offer(restore, snapshots = this.list()) {
    const box = document.getElementById("unsaved-blocks");
    box.hidden = !snapshots.length;
    box.querySelector("[data-titles]").textContent = snapshots.map(({ title }) => title).join(", ");
    box.onclick = async ({ target }) => {
      if (!target.matches("button")) return;
      box.hidden = true;
      const remaining = [];
      for (const snapshot of snapshots) {
        if ("discards" in target.dataset || (await restore(snapshot))) this.store(snapshot.key);
        else remaining.push(snapshot);
      }
      this.offer(restore, remaining);
    };
  },
};
