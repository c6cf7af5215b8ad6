// Draws the incident that incident/page.cpp has put into the page. Its texts are untrusted: they
// are set with .text(), never as HTML. Drawing is bounded by pixels, not by the number of events.
(() => {
  "use strict";

  const data = JSON.parse(document.getElementById("data").textContent);
  const LEFT = 124; // room for the names of lanes
  const TOP = 24; // room for the axis
  const MARK_WIDTH = 14;
  const LETTER_WIDTH = 6.4;
  const PRINT_WIDTH = 860;
  const ROWS_MAX = 200;
  const PRINTED_ROWS_MAX = 1000;

  // Colour and label of each value.
  const QUORUM = {
    held: ["good", "quorum"],
    lost: ["bad", "no quorum"],
    unseen: ["warn", "no reachable member serves"],
    forming: ["busy", "forming"],
    stopped: ["idle", "stopped"],
    unknown: ["unknown", "unknown"],
  };
  const HEALTH = {
    serving: ["good", "serving"],
    starting: ["busy", "starting"],
    joining: ["busy", "joining"],
    learner: ["busy", "learner"],
    not_serving: ["warn", "not serving"],
    silent: ["bad", "no answer"],
    unreachable: ["bad", "unreachable"],
    failed: ["bad", "failed"],
    down: ["idle", "not running"],
    unknown: ["unknown", "unknown"],
  };
  const PHASE = { watching: "quiet", stopped: "idle", idle: "idle", parked: "warn", quorum_lost: "warn" };
  // Where marks overlap, the one of the highest rank is drawn.
  const KINDS = {
    fault: { rank: 4, shape: d3.symbolTriangle, size: 62, label: "fault" },
    injected: { rank: 4, shape: d3.symbolCross, size: 62, label: "injected" },
    parked: { rank: 3, shape: d3.symbolSquare, size: 80, label: "waits for a person" },
    action: { rank: 2, shape: d3.symbolCircle, size: 72, label: "action" },
    request: { rank: 1, shape: d3.symbolDiamond, size: 52, label: "request" },
    routine: { rank: 0, shape: d3.symbolCircle, size: 18, label: "routine" },
  };

  const day = d3.utcFormat("%Y-%m-%d");
  const datePart = !data.simulated && day(data.from) !== day(data.to) ? "%m-%d " : "";
  const toSecond = d3.utcFormat(datePart + "%H:%M:%S");
  const toMillisecond = d3.utcFormat(datePart + "%H:%M:%S.%L");
  const zone = data.simulated ? "simulated time" : "UTC";
  const linesOf = (numbers) => numbers.map((number) => data.lines[number]);
  const placeOf = (entry) => (entry.replica === null ? "simulator" : data.places[entry.replica]);
  const shapeOf = (kind) => d3.symbol().type(KINDS[kind].shape).size(KINDS[kind].size)();

  function lasting(ms) {
    const s = Math.floor(ms / 1000);
    if (s < 1) return `${Math.floor(ms)} ms`;
    if (s < 60) return `${s}.${Math.floor((ms % 1000) / 100)} s`;
    if (s < 3600) return `${Math.floor(s / 60)} min ${s % 60} s`;
    return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  }

  function add(parent, name, attributes = {}) {
    const child = parent.append(name);
    for (const [key, value] of Object.entries(attributes)) child.attr(key, value);
    return child;
  }

  function addIcon(parent, colour, shape, label) {
    const icon = add(parent, "svg", { class: "icon", viewBox: "-7 -8 14 14", role: "img", "aria-label": label });
    add(icon, "path", { class: colour, d: shape });
  }

  const chart = d3.select("#chart");
  const canvas = chart.append("g");
  const end = Math.max(data.to, d3.max(data.entries, (entry) => entry.at) ?? 0, data.from + 1);
  const whole = d3.scaleLinear().domain([data.from, end]);
  const zoom = d3.zoom().scaleExtent([1, Math.max(1, (end - data.from) / 20)]);
  let x = whole;
  let matching = []; // the entries that pass the filters
  let chosen = data.entries.find((entry) => entry.kind === "fault");
  let firstRow = 0;
  let printing = false;

  function inView() {
    const [from, to] = x.domain();
    return matching.filter((entry) => entry.at >= from - 0.5 && entry.at <= to + 0.5);
  }

  // The visible periods with their pixels. Even the shortest is wide enough to be seen.
  function placed(track) {
    const [left, right] = x.range();
    const boxes = new Map();
    for (const period of track) {
      const from = Math.max(left, x(period.from));
      const to = Math.min(right, x(period.to));
      if (to < from) continue;
      const width = Math.max(2, to - from - 1);
      boxes.set(`${from >> 1} ${width >> 1} ${period.value}`, { period, from, width });
    }
    return [...boxes.values()];
  }

  // `look` gives the colour of a value and its labels, the longest first.
  function drawTrack(track, y, height, look) {
    const isBad = (box) => look(box.period.value)[0] === "bad";
    for (const { period, from, width } of placed(track).sort((a, b) => isBad(a) - isBad(b) || b.width - a.width)) {
      const [colour, ...labels] = look(period.value);
      const timed = `${labels[0]} · ${lasting(period.to - period.from)}`;
      add(canvas, "rect", { class: colour, x: from, y, width, height, rx: 2 })
        .append("title")
        .text(`${timed}\n${toMillisecond(period.from)} to ${toMillisecond(period.to)}`);
      if (["bad", "warn", "idle"].includes(colour)) labels.unshift(timed);
      const label = labels.find((text) => text.length * LETTER_WIDTH + 8 <= width);
      if (label) add(canvas, "text", { class: `on-${colour}`, x: from + 5, y: y + height / 2 }).text(label);
    }
  }

  function drawMarks(entries, y) {
    const rank = (entry) => (entry === chosen ? Infinity : KINDS[entry.kind].rank);
    const groups = [];
    for (const entry of entries) {
      const last = groups.at(-1);
      if (!last || x(entry.at) - x(last.entry.at) >= MARK_WIDTH) {
        groups.push({ entry, others: 0 });
      } else {
        last.others += 1;
        if (rank(entry) > rank(last.entry)) last.entry = entry;
      }
    }
    groups.forEach(({ entry, others }, i) => {
      const mark = add(canvas, "g", { class: "mark", transform: `translate(${x(entry.at)},${y})` });
      mark.classed("chosen", entry === chosen).on("click", () => {
        choose(entry);
        document.getElementById("evidence").scrollIntoView({ block: "nearest" });
      });
      add(mark, "circle", { r: 9 });
      add(mark, "path", { class: entry.kind, d: shapeOf(entry.kind) });
      mark.append("title").text(`${toMillisecond(entry.at)} ${entry.title}` + (others ? `\nZoom in for ${others} more` : ""));
      const room = (groups[i + 1] ? x(groups[i + 1].entry.at) : x.range()[1]) - x(entry.at) - 20;
      const more = others ? `+${others}` : "";
      const label = [`${entry.title} ${more}`, more].find((text) => text.length * LETTER_WIDTH <= room);
      if (label) add(canvas, "text", { class: "part", x: x(entry.at) + 12, y }).text(label);
    });
  }

  function drawChart() {
    const [from, to] = x.domain();
    const right = x.range()[1];
    const entries = inView();
    const name = (text, y) => add(canvas, "text", { class: "lane", x: 2, y }).text(text);
    const part = (text, y) => add(canvas, "text", { class: "part", x: LEFT - 10, y, "text-anchor": "end" }).text(text);
    const rule = (y) => add(canvas, "line", { x1: 0, x2: right, y1: y, y2: y });
    canvas.text(null);
    const behind = canvas.append("g");

    let y = TOP + 4;
    name("Cluster", y + 10);
    drawTrack(data.quorum, y, 20, (value) => QUORUM[value]);
    part("leader", y + 30);
    drawTrack(data.leaders, y + 22, 16, ({ replica, term }) =>
      ["lead", `${data.places[replica]}, term ${term}`, `r${replica} t${term}`, `${replica}`]);
    y += 46;
    if (data.simulated) {
      rule(y);
      name("Simulator", y + 14);
      drawMarks(entries.filter((entry) => entry.replica === null), y + 14);
      y += 28;
    }
    for (const lane of data.lanes) {
      rule(y);
      name(data.places[lane.replica].replace(/^./, (first) => first.toUpperCase()), y + 34);
      part("etcd", y + 34);
      drawTrack(lane.health, y + 24, 20, (value) => HEALTH[value]);
      part("agent", y + 54);
      drawTrack(lane.phase, y + 46, 16, (value) =>
        value ? [PHASE[value] ?? "busy", value.replaceAll("_", " ")] : ["unknown", "no journal events"]);
      drawMarks(entries.filter((entry) => entry.replica === lane.replica), y + 13);
      y += 70;
    }

    const time = d3.scaleUtc().domain([from, to]).range(x.range());
    const ticks = time.ticks(Math.max(1, (right - LEFT) / (datePart ? 190 : 140))).filter((tick) => x(tick) < right - 28);
    const format = ticks.some((tick) => tick % 1000) ? toMillisecond : toSecond;
    add(behind, "g", { transform: `translate(0,${TOP})` })
      .call(d3.axisTop(x).tickValues(ticks).tickFormat(format).tickSize(TOP - y).tickPadding(10));
    for (const box of placed(data.quorum.filter((period) => period.value === "lost")))
      add(behind, "rect", { class: "outage", x: box.from, y: TOP, width: box.width, height: y - TOP });
    if (entries.includes(chosen)) add(behind, "line", { class: "cursor", x1: x(chosen.at), x2: x(chosen.at), y1: TOP, y2: y });
    chart.attr("viewBox", `0 0 ${right + 12} ${y}`);
    d3.select("#range").text(`${toSecond(from)} to ${toSecond(to)} ${zone} · ${lasting(to - from)}`);
  }

  function drawList() {
    const entries = inView();
    const first = printing ? 0 : firstRow;
    const rows = entries.slice(first, first + (printing ? PRINTED_ROWS_MAX : ROWS_MAX));
    const paged = rows.length < entries.length;
    d3.select("#count").text((paged ? `${first + 1} to ${first + rows.length} of ` : "") + `${entries.length} in view`);
    d3.select("#earlier").property("hidden", !paged).property("disabled", first === 0);
    d3.select("#later").property("hidden", !paged).property("disabled", first + rows.length >= entries.length);

    const list = document.getElementById("events");
    const hadFocus = list.contains(document.activeElement);
    const scrolled = list.scrollTop;
    const tabStop = rows.includes(chosen) ? chosen : rows[0];
    list.replaceChildren();
    for (const entry of rows) {
      const row = add(d3.select(list), "button", { "aria-current": entry === chosen, tabindex: entry === tabStop ? 0 : -1 });
      row.on("click", () => choose(entry));
      row.append("time").text(toMillisecond(entry.at));
      add(row, "span", { class: "where" }).text(placeOf(entry));
      addIcon(row, entry.kind, shapeOf(entry.kind), KINDS[entry.kind].label);
      row.append("span").text(entry.title);
      add(row, "span", { class: "why" }).text(linesOf(entry.reasons).join("; "));
    }
    // Scrolls the list alone: the timeline stays where it is.
    const row = list.querySelector("[tabindex='0']");
    if (row) list.scrollTop = Math.min(row.offsetTop, Math.max(scrolled, row.offsetTop + row.offsetHeight - list.clientHeight));
    if (hadFocus) (row ?? chart.node()).focus({ preventScroll: true });
  }

  function drawEvidence() {
    const panel = d3.select("#evidence").text(null);
    panel.append("h2").text(chosen ? chosen.title : "Evidence");
    const source = add(panel, "p", { class: "source" });
    if (!chosen) {
      source.text("Select a mark or an event to see what the agent knew, and why it decided as it did.");
      return;
    }
    source.text(`${toMillisecond(chosen.at)} ${zone} · ` +
      (chosen.seq ? `event ${chosen.seq} in the journal of ${placeOf(chosen)}`
        : chosen.replica === null ? "from the simulator; agents see only the effects" : "derived from the journals"));
    for (const [heading, lines] of [
      ["Observed", chosen.observed ? [chosen.observed] : []],
      ["Reasons", linesOf(chosen.reasons)],
      ["Commands", linesOf(chosen.commands)],
      ["Known at the time", linesOf(chosen.known)],
    ]) {
      if (lines.length === 0) continue;
      const section = panel.append("section");
      section.append("h3").text(heading);
      section.append("ul").selectAll("li").data(lines).join("li").text((line) => line);
    }
  }

  function draw() {
    firstRow = Math.floor(Math.max(0, inView().indexOf(chosen)) / ROWS_MAX) * ROWS_MAX;
    drawChart();
    drawList();
  }

  function choose(entry) {
    if (!entry) return;
    chosen = entry;
    drawEvidence();
    if (inView().includes(entry)) draw();
    else zoom.translateTo(chart, whole(entry.at), 0);
  }

  function step(by) {
    const visible = inView();
    choose(visible.includes(chosen) ? matching[matching.indexOf(chosen) + by] : visible[0] ?? matching[0]);
  }

  function zoomBy(factor) {
    zoom.scaleBy(chart, factor, inView().includes(chosen) ? [x(chosen.at), 0] : undefined);
  }

  function filter() {
    const routine = d3.select("#routine").property("checked");
    const wanted = d3.select("#search").property("value").toLowerCase();
    const textOf = (entry) => [entry.title, entry.kind, entry.observed, ...linesOf(entry.reasons), ...linesOf(entry.commands)];
    matching = data.entries.filter((entry) =>
      (routine || entry.kind !== "routine") && (!wanted || textOf(entry).join("\n").toLowerCase().includes(wanted)));
  }

  // Fits the chart to its width, and keeps the time that is in view.
  function layOut() {
    const [from, to] = x.domain();
    const right = (printing ? PRINT_WIDTH : Math.max(360, chart.node().clientWidth)) - 12;
    const extent = [[LEFT, 0], [right, 1]];
    whole.range([LEFT, right]);
    zoom.extent(extent).translateExtent(extent);
    zoom.transform(chart, d3.zoomIdentity.translate(LEFT, 0).scale((end - data.from) / (to - from)).translate(-whole(from), 0));
  }

  function drawHeadings() {
    const topics = ["Scope", "Faults", "Quorum", "Actions", "Result"];
    document.title = `${data.name} · ${document.title}`;
    d3.select("#name").text(data.name);
    data.summary.forEach((text, i) => add(d3.select("#summary"), "p", { "data-topic": topics[i] }).text(text));
    for (const note of data.notes) d3.select("#notes").append("li").text(note);
    const explain = (colour, shape, label) => {
      const item = d3.select("#legend").append("span");
      addIcon(item, colour, shape, "");
      item.append("span").text(label);
    };
    for (const [kind, { label }] of Object.entries(KINDS))
      if (kind !== "routine" && data.entries.some((entry) => entry.kind === kind)) explain(kind, shapeOf(kind), label);
    const shared = { learner: "joining or starting", silent: "failed or no answer" };
    for (const health of ["serving", "learner", "not_serving", "silent", "down", "unknown"])
      explain(HEALTH[health][0], "M-7-7h14v12h-14z", shared[health] ?? HEALTH[health][1]);
  }

  async function copySummary() {
    try {
      await navigator.clipboard.writeText([data.summary.join(" "), ...data.notes].join("\n"));
      d3.select("#copy").text("Copied");
    } catch {
      getSelection().selectAllChildren(document.getElementById("summary"));
      d3.select("#copy").text("Press Ctrl+C to copy");
    }
  }

  const keys = {
    ArrowLeft: () => step(-1),
    ArrowUp: () => step(-1),
    ArrowRight: () => step(1),
    ArrowDown: () => step(1),
    Home: () => choose(matching[0]),
    End: () => choose(matching.at(-1)),
    "+": () => zoomBy(2),
    "=": () => zoomBy(2),
    "-": () => zoomBy(0.5),
    0: () => zoom.transform(chart, d3.zoomIdentity),
  };
  d3.selectAll("#chart, #events").on("keydown", () => {
    const event = d3.event;
    if (!keys[event.key] || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    keys[event.key]();
  });
  // The wheel alone scrolls the page.
  zoom.filter(() => (d3.event.type === "wheel" ? d3.event.ctrlKey || d3.event.metaKey : !d3.event.button));
  zoom.duration(0).clickDistance(4).on("zoom", () => {
    const next = d3.event.transform.rescaleX(whole);
    // Redrawing between the press and the release of a button would swallow the click.
    if (d3.event.sourceEvent?.type === "mousemove" && Math.abs(next(end) - x(end)) < 4) return;
    x = next;
    draw();
  });
  chart.call(zoom);
  d3.select("#zoom-in").on("click", keys["+"]);
  d3.select("#zoom-out").on("click", keys["-"]);
  d3.select("#zoom-all").on("click", keys[0]);
  d3.select("#copy").on("click", copySummary);
  d3.select("#earlier").on("click", () => choose(inView()[firstRow - 1]));
  d3.select("#later").on("click", () => choose(inView()[firstRow + ROWS_MAX]));
  d3.selectAll("#routine, #search").on("input", () => {
    filter();
    draw();
  });
  d3.select(window).on("resize", layOut).on("beforeprint afterprint", () => {
    printing = d3.event.type === "beforeprint";
    layOut();
  });

  drawHeadings();
  drawEvidence();
  filter();
  layOut();
})();
