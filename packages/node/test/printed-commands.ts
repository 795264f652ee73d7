/** Finds the `mycelium` commands in what the sources can print, and in the manual. */
import { parseAst } from 'vitest/node'

/** The word `mycelium` before a command. As part of a path or of a longer name, it is none. */
const START = /(?<![\w./@:=-])mycelium (?:--(?: |$))?/gm
/** One word. Quotes and brackets keep their spaces. */
const WORD = /^(?:(?<=^|=)(?:"[^"\n]*"|'[^'\n]*')|\$\(.*?\)|<[^\s<>]+>|\[.*?\]|[^\s"'`()<>;])+/
/** What begins a comment, a redirection or another command in a shell. */
const SHELL_END = /^(?:[#|&}]|\d>)/
/** Optional words, and the placeholders that stand for any number of options. */
const LEFT_OUT = /^\[|^\{(?:options|flags)\}$/
/** The words with which a sentence goes on after a command. Add one when a message needs it. */
const SENTENCE_WORDS = new Set(
  (
    'after again and as at before first for here if in instead on once or there to until when ' +
    'which with without ' +
    'adds applies gives has is lets lists makes prints removes replaces says shows takes ' +
    'tells tests'
  ).split(' '),
)

interface SyntaxNode {
  readonly type: string
  readonly start: number
  readonly [field: string]: unknown
}

type Visit = (part: unknown) => void

/** True for `NAME`, `{name}`, `<name>`, `$name` and `...`, and for words that contain one. */
export const isPlaceholder = (word: string): boolean => /\b[A-Z]+\b|[{<$…]|\.\.\./.test(word)

/** Returns the words of each command in a script. A command ends where a shell would end it. */
export const commandsOfScript = (script: string): string[][] =>
  tailsOf(script).map((tail) => wordsOf(tail, /^ +/))

/**
 * Returns the words of each command in sentences. A command also ends at punctuation, before two
 * spaces, and before one of the {@link SENTENCE_WORDS} that is no subcommand, as in `page on`.
 */
export function commandsOfProse(text: string, isCommand: (path: string[]) => boolean): string[][] {
  return tailsOf(text).map((tail) => {
    const [clause = ''] = tail.split(/(?<![./])[.,:?](?:\s|$)/, 1)
    const words = wordsOf(clause, /^ (?! )/)
    const end = words.findIndex(
      (word, at) => SENTENCE_WORDS.has(word) && !isCommand(words.slice(0, at + 1)),
    )
    return end < 0 ? words : words.slice(0, end)
  })
}

/** Returns the inline code of a Markdown page, and its code blocks with their languages. */
export function codeOfPage(page: string): { language: string; code: string }[] {
  const block = /^ *```(\w*)[^\n]*\n(.*?)^ *```$/gms
  const inline = page.replaceAll(block, '').matchAll(/`([^`\n]+)`/g)
  return [
    ...[...page.matchAll(block)].map(([, language = '', code = '']) => ({ language, code })),
    ...[...inline].map(([, code = '']) => ({ language: 'sh', code })),
  ]
}

/**
 * Returns each text that the literals of a TypeScript source can make, with both branches of each
 * condition. An interpolation becomes a placeholder with the name of its variable, such as `{vm}`.
 */
export function textsOfSource(source: string, lang: 'ts' | 'tsx'): string[] {
  const texts: string[] = []
  const visit: Visit = (value) => {
    if (typeof value !== 'object' || value === null) return
    const node = value as SyntaxNode // Arrays and other objects have no `type`, and so are no text.
    if (isText(node)) texts.push(...variantsOf(node, visit))
    else Object.values(value).forEach(visit)
  }
  visit(parseAst(source, { lang }))
  return texts
}

function tailsOf(text: string): string[] {
  const whole = text.replaceAll(/\\\n */g, '')
  return [...whole.matchAll(START)].map(({ index, 0: start }) => whole.slice(index + start.length))
}

function wordsOf(text: string, gap: RegExp): string[] {
  const [word] = (!SHELL_END.test(text) && WORD.exec(text)) || []
  if (word === undefined) return []
  const rest = text.slice(word.length)
  const later = gap.test(rest) ? wordsOf(rest.trimStart(), gap) : []
  return LEFT_OUT.test(word) ? later : [word, ...later]
}

const partsOf = (node: SyntaxNode, ...fields: string[]): SyntaxNode[] =>
  fields.flatMap((field) => (node[field] ?? []) as SyntaxNode[])

function isText(node: SyntaxNode): boolean {
  switch (node.type) {
    case 'BinaryExpression':
      return node['operator'] === '+' && partsOf(node, 'left', 'right').some(isText)
    case 'ConditionalExpression':
      return partsOf(node, 'consequent', 'alternate').some(isText)
    case 'JSXElement':
      return partsOf(node, 'children').some(isText)
    case 'Property':
      return linesOf(node).length > 0
    default:
      return node.type === 'TemplateLiteral' || typeof node['value'] === 'string'
  }
}

/** Returns the lines of a finding's message or remedy, if it is written as a list. */
function linesOf(property: SyntaxNode): SyntaxNode[] {
  const [key, value] = partsOf(property, 'key', 'value') as [SyntaxNode, SyntaxNode]
  return key['name'] === 'message' || key['name'] === 'fix' ? partsOf(value, 'elements') : []
}

/** Returns the texts that an expression can make, and passes its other parts to `visit`. */
function variantsOf(node: SyntaxNode, visit: Visit): string[] {
  const joined = (parts: SyntaxNode[], gap = ''): string[] =>
    parts
      .toSorted((one, other) => one.start - other.start)
      .map((part) => variantsOf(part, visit))
      .reduce((heads, tails) => heads.flatMap((head) => tails.map((tail) => head + gap + tail)))
  if (node.type === 'TemplateElement') return [(node['value'] as { cooked: string }).cooked]
  if (!isText(node)) {
    visit(node)
    return [`{${variableOf(node)}}`]
  }
  switch (node.type) {
    case 'TemplateLiteral':
    case 'BinaryExpression':
      return joined(partsOf(node, 'quasis', 'expressions', 'left', 'right'))
    case 'ConditionalExpression':
      visit(node['test'])
      return partsOf(node, 'consequent', 'alternate').flatMap((one) => variantsOf(one, visit))
    case 'JSXElement':
      visit(node['openingElement'])
      return joined(partsOf(node, 'children')).map((text) => text.replaceAll(/\s+/g, ' '))
    case 'Property':
      return joined(linesOf(node), ' ')
    default:
      return [String(node['value'])]
  }
}

/** Returns `options` for `options.join(' ')`, and `size` for `options.size`. */
function variableOf(node: SyntaxNode): string {
  const [receiver] = partsOf(node, 'callee').flatMap((callee) => partsOf(callee, 'object'))
  const [inner = receiver] = partsOf(node, 'property')
  if (inner) return variableOf(inner)
  return typeof node['name'] === 'string' ? node['name'] : 'value'
}
