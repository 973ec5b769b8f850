/** The style sheet of the page. It is a module, because the compiler's output is all that gets published. */
export const STYLE = `
:root {
  color-scheme: light dark; scroll-padding-top: 70px;
  --back: #f4f5f7; --panel: #ffffff; --text: #1c2128; --dim: #59636e; --line: #dde1e6; --edge: #868f99;
  --accent: #0b5cd5; --tint: #0b5cd51a; --good: #1a7f37; --warn: #9a6700; --bad: #c4232d;
}
@media (prefers-color-scheme: dark) {
  :root {
    --back: #0f1318; --panel: #181d24; --text: #e4e9ef; --dim: #9ba6b2; --line: #2e3640; --edge: #66717e;
    --accent: #6cb0ff; --tint: #6cb0ff22; --good: #4ac26b; --warn: #e0ad3a; --bad: #ff8078;
  }
}
* { box-sizing: border-box; }
body { margin: 0; background: var(--back); color: var(--text); font: 14px/1.4 system-ui, sans-serif; }
a { color: var(--accent); text-decoration: none; }
a:hover { text-decoration: underline; }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 1px; }
button, input {
  padding: 4px 12px; border: 1px solid var(--edge); border-radius: 6px;
  background: var(--panel); color: inherit; font: inherit;
}
button { cursor: pointer; }
input { flex: 0 1 260px; min-width: 0; }
::placeholder { color: var(--dim); }
h1 { margin: 0; font-size: 17px; }
h2 { margin: 0; font-size: 14px; white-space: nowrap; }
.hint { color: var(--dim); font-size: 13px; }

header {
  display: flex; gap: 14px; align-items: center; padding: 8px max(16px, 50% - 784px);
  border-bottom: 1px solid var(--line); background: var(--panel);
}
header .hint { flex: 1; text-align: right; }
.verdict {
  position: sticky; top: 0; z-index: 1; display: flex; padding: 9px max(16px, 50% - 784px);
  border-bottom: 1px solid var(--line); font-weight: 600; overflow-wrap: anywhere;
  background: color-mix(in srgb, var(--level, var(--dim)) 11%, var(--panel));
}
.verdict span { min-width: 0; }
.verdict .name { margin-left: 4px; font-weight: 400; text-decoration: underline; }
.good { --level: var(--good); }
.warn { --level: var(--warn); }
.bad { --level: var(--bad); }
.state::before { content: "●"; margin-right: 8px; color: var(--level, var(--dim)); }
.state.warn::before { content: "▲"; }
.state.bad::before { content: "■"; }

main, #charts { display: grid; gap: 12px; }
main {
  max-width: 1600px; margin: 0 auto; padding: 12px 16px 16px;
  grid-template-columns: minmax(0, 6fr) minmax(0, 5fr); grid-template-rows: auto 1fr auto auto;
}
main.stale, figure.stale > div { filter: grayscale(1); }
figure.stale b { color: var(--warn); }
#charts { grid-column: 1 / -1; grid-template-columns: repeat(4, minmax(0, 1fr)); }
#chain { grid-row: span 2; display: flex; flex-direction: column; }
section, figure {
  margin: 0; padding: 10px 14px; border: 1px solid var(--line); border-radius: 8px;
  background: var(--panel);
}
.top, figcaption { display: flex; gap: 8px; justify-content: space-between; align-items: baseline; }
.top { margin-bottom: 4px; min-height: 30px; align-items: center; }
figcaption { color: var(--dim); font-size: 13px; white-space: nowrap; }
figcaption b { color: var(--text); font-size: 20px; font-weight: 600; font-variant-numeric: tabular-nums; }
figure > div { overflow: hidden; }
.note, details { margin: 6px 0 0; color: var(--dim); font-size: 13px; overflow-wrap: anywhere; }

.rows { max-height: 460px; overflow: auto; scroll-padding-top: 30px; }
table { width: 100%; border-collapse: collapse; font-size: 13px; }
th, td { padding: 5px 6px; text-align: left; vertical-align: baseline; }
th { position: sticky; top: 0; background: var(--panel); color: var(--dim); font-weight: 500; white-space: nowrap; }
tbody tr { border-top: 1px solid var(--line); }
tbody tr:hover { background: var(--back); }
td { overflow-wrap: anywhere; min-width: 10em; }
td.number, td.short { min-width: 0; white-space: nowrap; }
.number { text-align: right; font-variant-numeric: tabular-nums; }
small { display: block; color: var(--dim); font-size: 11.5px; }
code, .name, .lock text { font-family: ui-monospace, monospace; font-size: 12px; }
.name { white-space: pre-wrap; unicode-bidi: isolate; }
.tag {
  padding: 1px 7px; border-radius: 9px; color: var(--level, var(--dim)); font-size: 11px; white-space: nowrap;
  background: color-mix(in srgb, currentColor 12%, transparent);
}

.drawing { max-height: 720px; margin: auto 0; overflow: auto; }
svg { display: block; margin: auto; max-width: 100%; font-size: 12px; }
svg.wide { min-width: 440px; }
svg.widest { max-width: 130%; }
svg text { fill: var(--text); white-space: pre; }
.box rect { fill: var(--panel); stroke: var(--dim); }
.box text { text-anchor: middle; font-weight: 600; }
.box .detail { fill: var(--dim); font-size: 11px; font-weight: 400; }
.rest rect { stroke-dasharray: 4 3; }
.lock rect { fill: var(--tint); stroke: var(--accent); }
.lock text { font-weight: 400; }
.arrow polyline { fill: none; stroke: var(--dim); stroke-linejoin: round; }
.arrow rect { fill: var(--panel); }
.arrow text { fill: var(--dim); font-size: 11px; text-anchor: middle; }
#head { fill: var(--dim); }
#circle-head, .arrow.circle text { fill: var(--bad); }
.box.circle rect, .arrow.circle polyline { stroke: var(--bad); stroke-width: 2; }

@media (max-width: 1000px) {
  main { grid-template: none / minmax(0, 1fr); }
  #charts { grid-template-columns: repeat(2, minmax(0, 1fr)); }
  #chain { grid-row: auto; }
}
/* On a phone the waits come first, and each row is a small card with its own headings. */
@media (max-width: 600px) {
  header, .verdict { padding-inline: 12px; }
  .verdict { position: static; }
  .verdict .name { display: none; }
  main { padding: 8px; }
  main, #charts { gap: 8px; }
  section, figure { padding: 8px 10px; }
  #chain { order: -2; }
  #waits { order: -1; }
  figcaption { flex-direction: column; gap: 0; }
  input { font-size: 16px; }
  .rows, .drawing { max-height: none; }
  #locks .rows, #sessions .rows { max-height: 70vh; }
  table:has(.whole) thead { display: none; }
  table:has(.whole), table:has(.whole) tbody { display: block; }
  tr:has(td.whole) { display: flex; flex-wrap: wrap; gap: 2px 6px; padding: 8px 0; }
  tr:has(td.whole) td { flex: 1 1 0; min-width: 0; padding: 0; }
  tr:has(td.whole) td.number { flex: 0 0 4em; }
  tr:has(td.whole) td.whole { flex: 0 0 100%; }
  .whole ~ td::before { content: attr(data-heading); display: block; color: var(--dim); font-size: 11px; }
}
`
