/** The pieces of Markdown that the generated pages share. */

/** A heading, a paragraph, a list, a table or a code block. An empty one is left out. */
export type Block = string

/** How each generated page begins. */
export const GENERATED_NOTICE = '_This page is generated'

/** Joins the blocks of a page, below a line that says where the page comes from. */
export function page(source: string, blocks: readonly Block[]): string {
  const notice = `${GENERATED_NOTICE} from ${source} by \`npm run docs\`. Do not edit it._`
  return `${[notice, ...blocks].filter((block) => block !== '').join('\n\n')}\n`
}

/** Returns a table without the columns in which every cell is empty. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): Block {
  if (rows.length === 0) return ''
  const isUsed = header.map((_, column) => rows.some((row) => row[column] !== ''))
  return [header, header.map(() => '---'), ...rows]
    .map((row) => row.filter((_, column) => isUsed[column]))
    .map((row) => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n')
}

export function code(text: string): string {
  return `\`${text}\``
}

export function codeBlock(language: string, text: string): Block {
  return `\`\`\`${language}\n${text}\n\`\`\``
}

/** Returns a link to a heading of the same page. */
export function linkTo(heading: string): string {
  return `[${heading}](#${heading.toLowerCase().replaceAll(' ', '-')})`
}

/** Joins alternatives as "a, b or c". */
export function oneOf(texts: readonly string[]): string {
  return [texts.slice(0, -1).join(', '), ...texts.slice(-1)].filter(Boolean).join(' or ')
}

/** Turns each path of a page, such as `docs/how-to/ssh.md`, into a link from `docs/reference`. */
export function withPageLinks(text: string): string {
  return text.replaceAll(/\bdocs\/([\w-]+\/([\w-]+\.md)(?:#[\w-]+)?)/g, '[$2](../$1)')
}

/** Compares by code units, so that the order does not depend on the machine's locale. */
export function byText(one: string, other: string): number {
  return Number(one > other) - Number(one < other)
}
