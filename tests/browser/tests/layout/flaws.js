// Returns what makes the page hard to read as the browser has laid it out.
return (() => {
  const flaws = new Set();
  if (document.documentElement.scrollWidth > innerWidth) flaws.add("the page is wider than the window");
  if (document.querySelectorAll("nav a").length !== 4) flaws.add("the navigation is missing");

  // relative luminance and contrast as WCAG 2 defines them
  const luminance = (colour) => {
    const linear = (value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4);
    const [red, green, blue] = colour.match(/[\d.]+/g).map((value) => linear(value / 255));
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };
  const background = (element) => {
    const colour = getComputedStyle(element).backgroundColor;
    return colour === "rgba(0, 0, 0, 0)" ? background(element.parentElement) : luminance(colour);
  };
  const isDark = background(document.body) < 0.5;
  if (isDark !== matchMedia("(prefers-color-scheme: dark)").matches) flaws.add("the colour scheme is ignored");

  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (texts.nextNode()) {
    const text = texts.currentNode;
    const element = text.parentElement;
    if (!element.checkVisibility()) continue;

    const contrast = (luminance(getComputedStyle(element).color) + 0.05) / (background(element) + 0.05);
    if (Math.max(contrast, 1 / contrast) < 4.5) flaws.add(`low contrast: ${text.data}`);

    // a text that ends in an ellipsis has several rectangles, too, but on one line
    for (const word of text.data.matchAll(/(--)?[\p{L}\d]{2,}/gu)) {
      range.setStart(text, word.index);
      range.setEnd(text, word.index + word[0].length);
      const lines = new Set([...range.getClientRects()].map((box) => Math.round(box.top)));
      if (lines.size > 1) flaws.add(`broken word: ${word[0]}`);
    }
  }

  for (const box of document.querySelectorAll(".card, .lane p, .network li")) {
    if (box.scrollWidth > box.clientWidth + 1) flaws.add(`overflow: ${box.textContent.slice(0, 40)}`);
  }
  return [...flaws];
})();
