// Draws the graphs of views/load_graphs.cpp with dygraphs.
const short = (value) => String(Number(value.toPrecision(3)));
const UNITS = {
  count: { text: short, least: 1 },
  percent: { text: (value) => short(value) + "%", least: 1 },
  millicores: { text: (value) => short(value / 10) + "%", least: 100 },
  milliseconds: { text: (value) => (value < 1000 ? short(value) + " ms" : short(value / 1000) + " s"), least: 10 },
  bytes: {
    text: (value) => {
      const power = Math.min(4, Math.floor(Math.log2(Math.max(value, 1) * 1.024) / 10));
      return `${short(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
    },
    least: 1024,
  },
};
const colour = (name) => getComputedStyle(root).getPropertyValue(name).trim();
const drawn = new WeakMap(); // by element: its dygraph, and what that shows

// An empty row breaks the line wherever samples are missing.
function rows_of(load, columns) {
  const rows = [];
  load.rows.forEach((row, index) => {
    const expected = index === 0 ? row[0] : load.rows[index - 1][0] + load.interval;
    if (row[0] > expected) rows.push([new Date(1000 * expected), ...columns.map(() => null)]);
    rows.push([new Date(1000 * (row[0] + load.interval / 2)), ...columns.map((column) => row[column])]);
  });
  return rows;
}

function mark_deploys(deploys, canvas, area, graph) {
  let free = area.x; // where the next name has room
  canvas.save();
  canvas.setLineDash([3, 3]);
  canvas.font = "11px system-ui, sans-serif";
  for (const deploy of deploys) {
    const x = Math.round(graph.toDomXCoord(1000 * deploy.time)) + 0.5;
    if (x < area.x) continue;
    canvas.strokeStyle = canvas.fillStyle = colour(deploy.failed ? "--destroy" : "--quiet");
    canvas.beginPath();
    canvas.moveTo(x, area.y);
    canvas.lineTo(x, area.y + area.h);
    canvas.stroke();
    if (x < free) continue;
    canvas.fillText(deploy.name, x + 3, area.y + 10);
    free = x + canvas.measureText(deploy.name).width + 6;
  }
  canvas.restore();
}

function describe_sample(element, row) {
  const [time, ...values] = row ?? [];
  const texts = values.map((value) => (value === null ? "not measured" : UNITS[element.dataset.unit].text(value)));
  const moment = time?.toLocaleString([], { weekday: "short", hour: "2-digit", minute: "2-digit" });
  element.nextElementSibling.textContent = row ? `${moment}: ${texts.join(", ")}` : "";
}

function draw_graph(element, load, days, look) {
  const columns = element.dataset.columns.split(" ").map(Number);
  const unit = UNITS[element.dataset.unit];
  // A young application fills the graph with the time that it has.
  const start = 1000 * Math.max(load.end - days * 86400, Math.min(load.rows[0][0] - load.interval, load.end - 1800));
  const rows = rows_of(load, columns).filter((row) => row[0] >= start);
  if (rows.length === 0) rows.push([new Date(start), ...columns.map(() => null)]);
  const most = Math.max(unit.least, ...rows.flatMap((row) => row.slice(1)));
  drawn.get(element)?.graph.destroy();
  const graph = new Dygraph(element, rows, {
    labels: ["time", ...columns.map(String)],
    colors: [colour("--focus"), colour("--replace")],
    dateWindow: [start, 1000 * load.end],
    valueRange: [0, 1.2 * most],
    strokeWidth: 1.5,
    pointSize: 2,
    gridLineColor: colour("--line"),
    axisLineColor: colour("--line"),
    axisLabelFontSize: 12,
    axes: {
      x: { drawGrid: false, pixelsPerLabel: days === 1 ? 60 : 32 },
      y: { axisLabelFormatter: unit.text, axisLabelWidth: 56, labelsKMG2: unit === UNITS.bytes, pixelsPerLabel: 32 },
    },
    showLabelsOnHighlight: false,
    legendFormatter: () => "", // its own has inline styles, which the page forbids
    interactionModel: {},
    underlayCallback: (canvas, area, own) => mark_deploys(load.deploys, canvas, area, own),
    highlightCallback: (_event, _x, _points, index) => describe_sample(element, rows[index]),
    unhighlightCallback: () => describe_sample(element, null),
  });
  drawn.set(element, { graph, rows, look });
}

function draw_graphs() {
  for (const part of document.querySelectorAll(".load")) {
    if (part.closest("details:not([open])")) continue;
    const days = Number(part.querySelector(":checked").value);
    const look = [days, is_dark(), part.offsetWidth, part.dataset.load].join();
    const outdated = [...part.querySelectorAll(".graph")].filter((each) => drawn.get(each)?.look !== look);
    const load = outdated.length > 0 && JSON.parse(part.dataset.load);
    for (const element of outdated) draw_graph(element, load, days, look);
  }
}

document.addEventListener("keydown", (event) => {
  const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!step || !drawn.has(event.target)) return;
  const state = drawn.get(event.target);
  state.chosen = Math.max(0, Math.min(state.rows.length - 1, (state.chosen ?? state.rows.length) + step));
  state.graph.setSelection(state.chosen);
  describe_sample(event.target, state.rows[state.chosen]);
  event.preventDefault();
});
for (const name of ["changed", "change", "toggle"]) document.addEventListener(name, draw_graphs, true);
addEventListener("resize", draw_graphs);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw_graphs);
draw_graphs();
