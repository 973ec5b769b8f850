/** The style sheet of the page. It is a module, because the compiler's output is all that gets published. */
export const STYLE = `
:root {
  color-scheme: light dark; scroll-padding-top: 70px;
  --back: #f4f5f7; --panel: #ffffff; --text: #1c2128; --dim: #59636e; --line: #dde1e6;
  --accent: #0b5cd5; --tint: #0b5cd51a; --good: #1a7f37; --warn: #9a6700; --bad: #c4232d;
}
@media (prefers-color-scheme: dark) {
  :root {
    --back: #0f1318; --panel: #181d24; --text: #e4e9ef; --dim: #9ba6b2; --line: #2e3640;
    --accent: #6cb0ff; --tint: #6cb0ff22; --good: #4ac26b; --warn: #e0ad3a; --bad: #ff8078;
  }
}
* { box-sizing: border-box; }
body {
  max-width: 1600px; margin: 0 auto; padding: 0 18px 14px;
  background: var(--back); color: var(--text); font: 14px/1.4 system-ui, sans-serif;
}
a { color: var(--accent); }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 1px; }
button, input {
  padding: 3px 10px; border: 1px solid var(--dim); border-radius: 5px;
  background: var(--panel); color: inherit; font: inherit;
}
input { width: 55%; }
::placeholder { color: var(--dim); }
h1 { margin: 0; font-size: 19px; }
h2 { margin: 0; font-size: 14px; }

header {
  position: sticky; top: 0; z-index: 1; padding: 12px 0; background: var(--back);
  display: flex; gap: 18px; align-items: baseline;
}
.verdict { flex: 1; font-weight: 600; overflow-wrap: anywhere; }
.state::before { content: "●"; margin-right: 6px; color: var(--dim); }
.good::before { color: var(--good); }
.warn::before { content: "▲"; color: var(--warn); }
.bad::before { content: "■"; color: var(--bad); }
.bad { color: var(--bad); }

main, .column, #charts { display: grid; gap: 12px; }
main { grid-template-columns: repeat(2, minmax(0, 1fr)); }
main.stale { filter: grayscale(1); }
.column { grid-template: 1fr auto / minmax(0, 1fr); }
#charts { grid-column: 1 / -1; grid-template-columns: repeat(4, minmax(0, 1fr)); }
@media (max-width: 900px) {
  main { grid-template-columns: minmax(0, 1fr); }
  #charts { grid-template-columns: repeat(2, minmax(0, 1fr)); }
}
section, figure {
  margin: 0; padding: 10px 14px; border: 1px solid var(--line); border-radius: 8px;
  background: var(--panel);
}
.top, figcaption { display: flex; gap: 8px; justify-content: space-between; align-items: baseline; }
.top { margin-bottom: 6px; min-height: 28px; }
figcaption { color: var(--dim); }
figcaption b { color: var(--text); font-size: 18px; white-space: nowrap; }
figure > div { overflow: hidden; }
.note, details { margin: 6px 0 0; color: var(--dim); overflow-wrap: anywhere; }

.rows { max-height: 460px; overflow: auto; scroll-padding-top: 30px; }
table { width: 100%; border-collapse: collapse; font-size: 13px; }
th, td { padding: 4px 12px 4px 2px; text-align: left; vertical-align: baseline; }
th { position: sticky; top: 0; background: var(--panel); color: var(--dim); font-weight: 500; white-space: nowrap; }
td { border-top: 1px solid var(--line); overflow-wrap: anywhere; min-width: 7em; }
td.number, td.short { min-width: 0; white-space: nowrap; }
.number { text-align: right; font-variant-numeric: tabular-nums; }
small { display: block; color: var(--dim); }
.name, .lock text { font-family: ui-monospace, monospace; font-size: 12px; }
.name { white-space: pre-wrap; unicode-bidi: isolate; }
.tag { padding: 0 6px; border: 1px solid; border-radius: 9px; color: var(--bad); font-size: 11px; white-space: nowrap; }

.drawing { max-height: 640px; overflow: auto; }
svg { display: block; margin: auto; max-width: 130%; font-size: 12px; }
svg text { fill: var(--text); }
.box rect { fill: var(--panel); stroke: var(--dim); }
.box text { text-anchor: middle; font-weight: 600; }
.box .detail { fill: var(--dim); font-size: 11px; font-weight: 400; }
.lock rect { fill: var(--tint); stroke: var(--accent); }
.lock text { font-weight: 400; }
.arrow polyline { fill: none; stroke: var(--dim); stroke-linejoin: round; }
.arrow text { fill: var(--dim); stroke: var(--panel); stroke-width: 4; paint-order: stroke; }
#head { fill: var(--dim); }
#circle-head, .arrow.circle text { fill: var(--bad); }
.circle rect, .arrow.circle polyline { stroke: var(--bad); stroke-width: 2.5; }
`
