// What axe has against a page. Contrast is most of its work, so that is judged once for each combination of colours:
// `judged` holds those that were found good, and what is returned adds to them.
async ({ rules, judged }) => {
  const known = new Set(judged);
  const under = new WeakMap();

  // The colours behind an element: every ancestor's that can be seen through the ones above it.
  function ground(element) {
    if (!element) return "";
    if (!under.has(element)) {
      const { backgroundColor, backgroundImage, opacity } = getComputedStyle(element);
      const own = [backgroundColor, backgroundImage, opacity].join(" ");
      under.set(element, own === "rgba(0, 0, 0, 0) none 1" ? ground(element.parentElement) : `${own} / ${ground(element.parentElement)}`);
    }
    return under.get(element);
  }

  const fresh = new Map();
  for (const element of document.body.querySelectorAll("*")) {
    const hasText = element.value || [...element.childNodes].some((each) => each.nodeType === Node.TEXT_NODE && each.data.trim());
    if (!hasText || !element.checkVisibility({ visibilityProperty: true })) continue;
    const { color, fontSize, fontWeight } = getComputedStyle(element);
    const look = [color, fontSize, fontWeight, ground(element)].join(" ");
    if (!known.has(look) && !fresh.has(look)) fresh.set(look, element);
  }

  // By default axe also parses all stylesheets again, which only its experimental rules need.
  const preload = { assets: ["media"] };
  const found = [];
  const run = async (context, runOnly) => {
    const { violations } = await axe.run(context, { runOnly, preload, resultTypes: ["violations"], rules: { "color-contrast": { enabled: runOnly.type === "rule" } } });
    found.push(...violations.map((each) => `${each.id}: ${each.nodes[0].html.slice(0, 120)}`));
  };
  if (fresh.size) await run({ include: [...fresh.values()] }, { type: "rule", values: ["color-contrast"] });
  const good = found.length ? [] : [...fresh.keys()];
  if (rules.length) await run(document, { type: "tag", values: rules });
  return [found, good];
}
