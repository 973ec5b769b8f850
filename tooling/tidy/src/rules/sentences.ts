import type { SourceFile } from '../read/tree.ts'

const wordsMax = 25

/** Finds sentences in comments and in pages that are too long to be understood when they are read aloud. */
export function findLongSentences(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path, text }) =>
    (path.endsWith('.md') ? [proseOf(text)] : commentsOf(text))
      .flatMap(sentencesOf)
      .filter((sentence) => sentence.split(' ').length > wordsMax)
      .map((sentence) => `${path}: more than ${wordsMax} words: ${sentence}`),
  )
}

/** Finds comments that begin with a pronoun. No noun comes before it, so the reader has to guess. */
export function findBarePronouns(files: readonly SourceFile[]): readonly string[] {
  return files.flatMap(({ path, text }) =>
    (path.endsWith('.md') ? [] : commentsOf(text))
      .map((comment) => sentencesOf(comment.trim())[0] ?? '')
      .filter((first) => /^(It|Its|They|Their)\b/.test(first))
      .map((first) => `${path}: a comment begins with a pronoun: ${first}`),
  )
}

/** An item of a list, or an invariant with its label, together with the indented lines that continue it. */
const item = /^ *(?:- |\d+\. |[A-Z]\d+ {2})(\S.*(?:\n {2,}(?!- |\d+\. |[A-Z]\d+ {2})\S.*)*)/gm

/** The texts of the comments. Leaves out indented lines that belong to no item, which are diagrams and tables. */
function commentsOf(source: string): readonly string[] {
  return [...source.matchAll(/\/\*\*(.*?)\*\/|((?:^ *\/\/.*?\n)+)/gms)].map(([, block, lines]) =>
    (block ?? lines ?? '')
      .replace(/^ *(\*|\/\/) ?/gm, '')
      .replace(item, (_, text: string) => `- ${text.replace(/\s+/g, ' ')}`)
      .replace(/^ {2}.*$/gm, ''),
  )
}

/** A page without its programs, tables and headings. A piece of code counts as one word. */
function proseOf(page: string): string {
  return page
    .replace(/^ *```.*?^ *```/gms, '')
    .replace(/^ *[|#].*$|^> ?/gm, '')
    .replace(/`[^`]*`/g, 'code')
    .replaceAll('**', '')
}

function sentencesOf(text: string): readonly string[] {
  const paragraphs = text.replace(/^ *(?=- |\d+\. )/gm, '\n').split(/\n\s*\n/)
  return paragraphs.flatMap((paragraph) =>
    paragraph
      .trim()
      .replace(/\s+/g, ' ')
      .replace(/^- /, '')
      .split(/(?<=[.!?:;]["*)]?) /),
  )
}
