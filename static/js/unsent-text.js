// The one store for text that was typed and hasn't reached the registry. Each person has their own keys.
// What is typed into a record outlives the tab. Other forms can hold the content of messages, so their text doesn't.

// A browser may refuse its storage. The page then works as if nothing had been kept.
function openShelf(getStorage) {
  return {
    read(key) {
      try {
        return JSON.parse(getStorage().getItem(key));
      } catch {
        return null;
      }
    },

    // Returns whether the browser had room for it. `null` forgets the key.
    write(key, content) {
      try {
        if (content === null) getStorage().removeItem(key);
        else getStorage().setItem(key, JSON.stringify(content));
        return true;
      } catch {
        return false;
      }
    },

    listKeys(prefix) {
      try {
        return Object.keys(getStorage()).filter((key) => key.startsWith(prefix));
      } catch {
        return [];
      }
    },
  };
}

export const unsentText = { inBrowser: openShelf(() => localStorage), inTab: openShelf(() => sessionStorage) };
