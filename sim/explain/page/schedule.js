// A rig's schedule: its commands, and the effects of each.

function showSchedule() {
  const commands = REPORT.schedule ? REQUESTS.text.length : 0;
  byId("schedule-panel").hidden = commands === 0;
  if (commands === 0) return;
  const items = [];
  for (let i = 0; i < commands; ++i) {
    const until = i + 1 < commands ? REQUESTS.at[i + 1] : Infinity;
    const events = [];
    for (let n = 0; n < NOTES.text.length; ++n) {
      if (NOTES.at[n] < REQUESTS.at[i] || NOTES.at[n] >= until) continue;
      events.push(el("li", {}, RUN.texts[NOTES.text[n]]));
    }
    items.push(el("li", {}, el("code", {}, RUN.texts[REQUESTS.text[i]]), el("ul", {}, ...events)));
  }
  items.push(el("li", {class: "violated"}, REPORT.detail || REPORT.class));
  fill("schedule", ...items);
  byId("commands").textContent = RUN.commands || "";
  // Only Raft cores have roles, messages and logs.
  if (STEPS.at.length === 0) {
    byId("diagram-panel").hidden = true;
    byId("columns").hidden = true;
    byId("cluster-panel").hidden = true;
  }
}
