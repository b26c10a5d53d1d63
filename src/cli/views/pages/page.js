"use strict";
// The page works without this script, which adds the filters and the theme switch.
const root = document.documentElement;
const theme = document.getElementById("theme");
const is_dark = () =>
  root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
theme.hidden = false;
const is_live = "live" in root.dataset;
if (is_live && localStorage.theme) root.dataset.theme = localStorage.theme;
theme.addEventListener("click", () => {
  root.dataset.theme = is_dark() ? "light" : "dark";
  if (is_live) localStorage.theme = root.dataset.theme;
  document.dispatchEvent(new Event("changed"));
});

const filters = document.querySelector(".filters");
if (filters) {
  const search = filters.querySelector("[type=search]");
  const kinds = [...filters.querySelectorAll("[type=checkbox]")];
  const count = filters.querySelector("[role=status]");
  const changes = [...document.querySelectorAll("details[data-kind]")];
  const texts = new Map();
  const text_of = (change) => {
    if (!texts.has(change)) texts.set(change, (change.dataset.stack + " " + change.textContent).toLowerCase());
    return texts.get(change);
  };
  const filter = () => {
    const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
    const wanted = new Set(kinds.filter((each) => each.checked).map((each) => each.value));
    let shown = 0;
    for (const change of changes) {
      change.hidden =
        !wanted.has(change.dataset.kind) || !words.every((word) => text_of(change).includes(word));
      if (!change.hidden) shown += 1;
    }
    for (const stack of document.querySelectorAll("section[data-stack]"))
      stack.hidden = shown < changes.length && !stack.querySelector("details:not([hidden])");
    count.textContent =
      shown === changes.length ? `${shown} changes` : `${shown} of ${changes.length} changes`;
  };
  filters.hidden = false;
  filters.addEventListener("input", filter);
  filters.addEventListener("submit", (event) => event.preventDefault());
  filters.querySelector("[name=open]").addEventListener("click", (event) => {
    const open = event.target.dataset.open !== "yes";
    for (const change of changes) change.open = open && !change.hidden;
    event.target.dataset.open = open ? "yes" : "no";
    event.target.textContent = open ? "Collapse all" : "Expand all";
  });
  document.addEventListener("keydown", (event) => {
    const types = event.target.closest("input, textarea");
    if (event.key === "/" && !types && !event.ctrlKey && !event.metaKey && !event.altKey) {
      event.preventDefault();
      search.focus();
    } else if (event.key === "Escape" && event.target === search) {
      search.value = "";
      filter();
    }
  });
  filter();
}
