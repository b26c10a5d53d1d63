// The dashboard's updates. They change only what differs, so what is open, selected, focused and scrolled to stays.
const key_of = (node) => `${node.nodeName} ${node.id ?? ""} ${node.dataset?.key ?? ""}`;

function copy_attributes(shown, wanted) {
  // A part opens or closes by itself only when it gets or loses a problem.
  const is_readers = shown.hasAttribute("data-open") === wanted.hasAttribute("data-open");
  for (const name of new Set([...shown.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    if ((name === "open" && (is_readers || value === null)) || value === shown.getAttribute(name)) continue;
    if (value === null) shown.removeAttribute(name);
    else shown.setAttribute(name, value);
  }
}

function copy_children(shown, wanted) {
  const unused = new Map();
  for (const node of shown.childNodes) {
    if (!unused.has(key_of(node))) unused.set(key_of(node), []);
    unused.get(key_of(node)).push(node);
  }
  const children = [...wanted.childNodes].map((node) => {
    const own = unused.get(key_of(node))?.shift();
    if (!own) return node;
    if (own.nodeType === Node.TEXT_NODE) {
      if (own.data !== node.data) own.data = node.data;
    } else if (!own.hasAttribute("data-drawn")) {
      copy_attributes(own, node);
      copy_children(own, node);
    }
    return own;
  });
  for (const node of [...unused.values()].flat()) node.remove();
  if (children.every((node, index) => node === shown.childNodes[index])) return;
  // A node that moves loses its focus, selection and scroll position. So only those out of order move, and not the
  // one in use.
  const is_in_use = (node) => node.contains(getSelection().anchorNode) || node.contains(document.activeElement);
  let next = shown.firstChild;
  for (const node of children) {
    if (node === next || (node.parentNode === shown && is_in_use(node))) next = node.nextSibling;
    else shown.insertBefore(node, next);
  }
}

const subtitle = document.getElementById("subtitle");
let seen = "";
async function update() {
  try {
    const answer = await fetch(location.pathname, { cache: "no-store" });
    if (!answer.ok) throw new Error(answer.statusText);
    const text = await answer.text();
    if (text !== seen) {
      const page = new DOMParser().parseFromString(text, "text/html");
      document.title = page.title;
      for (const part of ["h1", "#subtitle", "main"])
        copy_children(document.querySelector(part), page.querySelector(part));
      seen = text;
      document.dispatchEvent(new Event("changed"));
    }
  } catch {
    seen = "";
    const verdict = document.getElementById("verdict");
    if (verdict) {
      verdict.className = "card verdict unknown";
      verdict.querySelector("h2").textContent = "Health unknown: this page is no longer updated";
    }
    if (!subtitle.textContent.startsWith("Not updated")) {
      subtitle.textContent = "Not updated any more: terrace dashboard has ended. " + subtitle.textContent;
    }
  }
  setTimeout(update, 3000);
}
update();
