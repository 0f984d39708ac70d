// Returns axe's violations on a page. Contrast is most of its work, so each combination of colours is only checked once:
// `judged` has those without a violation, and the second result adds to them.
async ({ rules, judged }) => {
  const judgedLooks = new Set(judged);
  const backgrounds = new WeakMap();

  // `all` lists the backgrounds of an element and its ancestors. `visible` ends at the first one that hides the others.
  function readBackground(element) {
    if (!element) return { all: "", visible: "", isFaded: false };
    if (!backgrounds.has(element)) {
      const { backgroundColor, backgroundImage, opacity } = getComputedStyle(element);
      const ownLayer = [backgroundColor, backgroundImage, opacity].join(" ");
      let layers = readBackground(element.parentElement);
      if (ownLayer !== "rgba(0, 0, 0, 0) none 1") {
        const isFaded = layers.isFaded || opacity !== "1";
        const isOpaque = !isFaded && !/^rgba|\//.test(backgroundColor);
        const all = `${ownLayer} / ${layers.all}`;
        layers = { all, isFaded, visible: isOpaque ? ownLayer : isFaded ? all : `${ownLayer} / ${layers.visible}` };
      }
      backgrounds.set(element, layers);
    }
    return backgrounds.get(element);
  }

  // A contrast that passed holds for all text of the same size class. If axe couldn't decide, other looks are tried.
  const looks = new Map();
  const contrasts = new Map();
  for (const element of document.body.querySelectorAll("*")) {
    const hasText =
      element.value || [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim());
    if (!hasText || !element.checkVisibility({ visibilityProperty: true })) continue;
    const { color, fontSize, fontWeight } = getComputedStyle(element);
    const { all, visible } = readBackground(element);
    const look = [color, fontSize, fontWeight, all].join(" ");
    const contrast = parseFloat(fontSize) < 18 ? `${color} small ${visible}` : look;
    if (judgedLooks.has(contrast) || judgedLooks.has(look) || looks.has(look)) continue;
    looks.set(look, element);
    contrasts.set(element, contrast);
  }
  if (!looks.size && !rules.length) return [[], []];

  // One run for both, because each run first builds a model of the whole page.
  for (const element of looks.values()) element.toggleAttribute("data-check-contrast", true);
  axe.configure({ rules: [{ id: "color-contrast", selector: "[data-check-contrast]" }] });
  const { violations, passes } = await axe.run(document, {
    runOnly: rules.length ? { type: "tag", values: rules } : { type: "rule", values: ["color-contrast"] },
    // By default axe also parses all stylesheets again, which only its experimental rules need.
    preload: { assets: ["media"] },
    reporter: (results, _, done) => done(summarize(results)),
  });
  for (const element of looks.values()) element.removeAttribute("data-check-contrast");
  return [
    violations,
    violations.length ? [] : [...looks.keys(), ...passes.map((passedElement) => contrasts.get(passedElement))],
  ];

  // The usual reporters describe every element that passed.
  function summarize(results) {
    const failedRules = results.filter((rule) => rule.violations.length);
    return {
      violations: failedRules.map((rule) => `${rule.id}: ${rule.violations[0].node.element.outerHTML.slice(0, 120)}`),
      passes: results.find((rule) => rule.id === "color-contrast").passes.map((pass) => pass.node.element),
    };
  }
};
