/**
 * Fixes the links to names on a page. TypeDoc numbers duplicate headings in a different order than Markdown
 * renderers do.
 */

/** The anchor of each name of a page, by the rules of GitHub. */
export function anchorsOf(page: string): ReadonlyMap<string, string> {
  const counts = new Map<string, number>()
  const anchors = new Map<string, string>()
  for (const [, level, heading = ''] of page.matchAll(/^(#+) (.*)/gm)) {
    const slug = heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-')
    const count = counts.get(slug) ?? 0
    counts.set(slug, count + 1)
    if (level === '###') anchors.set(heading.replace(/\W/g, ''), count ? `${slug}-${count}` : slug)
  }
  return anchors
}

/** `anchorsIn` gets the file of a link, which is empty for a link within the page. */
export function relink(
  page: string,
  anchorsIn: (file: string) => ReadonlyMap<string, string> | undefined,
): string {
  return page.replace(/(\[`?(\w+)`?\])\(([\w.-]*)#[^)]+\)/g, (link, text, name, file) => {
    const anchor = anchorsIn(file)?.get(name)
    return anchor === undefined ? link : `${text}(${file}#${anchor})`
  })
}

/** A list of all names of a page, with a line for each of its sections. The links still need `relink`. */
export function contentsOf(body: string): string {
  const lines = body.split(/^(?=## )/m).map((section) => {
    const names = [...anchorsOf(section).keys()].toSorted()
    return `| ${/^## (.*)/.exec(section)?.[1]} | ${names.map((name) => `[\`${name}\`](#_)`).join(', ')} |`
  })
  return ['| kind | names |', '| --- | --- |', ...lines].join('\n')
}
