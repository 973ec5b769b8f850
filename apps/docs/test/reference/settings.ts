/** Writes `reference/settings.md` from the table of the node's settings. */
import { flagOf, settings, variableOf } from '@holdfast/node/internal/settings'
import { code, GENERATED, page, prose, splitDefault, table } from './markdown.ts'

const INTRODUCTION = `# The settings of a node

These are the settings of \`holdfast node\`. [Operating Holdfast](../operations/operating.md) shows how they fit together, and [the glossary](glossary.md) explains their terms.
An embedded node has [options](../../node/README.md#embedded) instead.

Each setting is a flag, a variable, or a key in the JSON file that \`--config\` or \`HOLDFAST_CONFIG\` names. These three lines do the same:

\`\`\`sh
holdfast node --name n1 --data-dir /var/lib/holdfast
HOLDFAST_NAME=n1 HOLDFAST_DATA_DIR=/var/lib/holdfast holdfast node
holdfast node --config n1.json  # which holds { "name": "n1", "dataDir": "/var/lib/holdfast" }
\`\`\`

A flag wins over a variable, and a variable over the file. A wrong value or an unknown name prevents start-up.
A switch needs no value as a flag, and is \`true\` or \`false\` elsewhere.
Every account of a machine can read flags, so put secrets into variables or files.`

function rowOf({ key, about, schema, isSwitch }: (typeof settings)[number]): readonly string[] {
  const { meaning, byDefault = isSwitch ? 'off' : 'none' } = splitDefault(about)
  const names = [flagOf(key), variableOf(key), key].map(code)
  const values = isSwitch ? 'a switch' : `${schema.description}`
  return [...names, ...[byDefault, meaning, values].map(prose)]
}

export function settingsPage(): string {
  const head = ['flag', 'variable', 'key in a file', 'default', 'meaning', 'values']
  return page([GENERATED, INTRODUCTION, table(head, settings.map(rowOf))])
}
