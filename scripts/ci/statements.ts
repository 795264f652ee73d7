/**
 * Finds the statements of a TypeScript source, and instruments them for line coverage. A line
 * counts if a statement, an initializer or the expression of an arrow function starts on it, as in
 * Istanbul.
 */
import { parseAst } from 'vitest/node'

interface SyntaxNode {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly [field: string]: unknown
}

export interface Statement {
  /** Its line, counted from 1. */
  readonly line: number
  /** Its position in the source, in UTF-16 code units. */
  readonly offset: number
}

/** How a marker is attached to a node: in front, inside a new block, or with a comma operator. */
type Form = 'prefix' | 'block' | 'comma'

interface Site {
  readonly node: SyntaxNode
  readonly form: Form
  readonly statements: readonly Statement[]
}

const isNode = (value: unknown): value is SyntaxNode =>
  typeof value === 'object' && value !== null && 'type' in value && 'start' in value

/** Returns the nodes that count as run when execution reaches the statement `node`. */
function countedIn(node: SyntaxNode): SyntaxNode[] {
  const { type, declaration, declarations } = node
  if (type === 'ExportNamedDeclaration') return isNode(declaration) ? countedIn(declaration) : []
  if (type === 'VariableDeclaration') {
    return (declarations as SyntaxNode[]).map(({ init }) => init).filter(isNode)
  }
  return /^(?!Block|Empty|TS)\w+Statement$/.test(type) ? [node] : []
}

/** Returns the form of a marker in a field of `parent`, or `undefined` if none belongs there. */
function formOf(parent: SyntaxNode, field: string): Form | undefined {
  if (parent.type === 'PropertyDefinition') return field === 'value' ? 'comma' : undefined
  if (parent.type === 'ArrowFunctionExpression') {
    return field === 'body' && parent['expression'] === true ? 'comma' : undefined
  }
  // A block between a label and its loop would break `continue`.
  if (parent.type === 'LabeledStatement') return undefined
  if (!['body', 'consequent', 'alternate'].includes(field)) return undefined
  return Array.isArray(parent[field]) ? 'prefix' : 'block'
}

/** Returns the places that get a marker. An outer one comes before those inside it. */
function sitesOf(source: string): Site[] {
  const lineOf = new Uint32Array(source.length)
  let start = 0
  for (const [index, { length }] of source.split('\n').entries()) {
    lineOf.fill(index + 1, start, (start += length + 1))
  }
  const sites: Site[] = []
  const visit = (parent: SyntaxNode): void => {
    for (const field in parent) {
      const value = parent[field]
      for (const node of Array.isArray(value) ? (value as unknown[]) : [value]) {
        if (!isNode(node)) continue
        const form = formOf(parent, field)
        const counted = form === undefined ? [] : form === 'comma' ? [node] : countedIn(node)
        const statements = counted.map(({ start }) => ({ line: lineOf[start] ?? 0, offset: start }))
        if (form !== undefined && statements.length > 0) sites.push({ node, form, statements })
        visit(node)
      }
    }
  }
  visit(parseAst(source, { lang: 'ts' }) as unknown as SyntaxNode)
  return sites
}

export function statementsOf(source: string): Statement[] {
  return sitesOf(source).flatMap(({ statements }) => statements)
}

/**
 * Returns the source with a marker at each statement. Every line keeps its number.
 * @param flags - an expression for an array, in which a marker sets the element of its line to 1
 */
export function instrument(source: string, flags: string): string {
  const sites = sitesOf(source)
  if (sites.length === 0) return source
  const before = new Map<number, string>()
  const after = new Map<number, string>()
  for (const { node, form, statements } of sites) {
    const stores = statements.map(({ line }) => `$ran[${line}]=`).join('')
    // The variable is missing where a function runs from its text, as in the thread of a task.
    const marker = `typeof $ran=='object'&&(${stores}1)`
    const opening = { prefix: `${marker};`, block: `{${marker};`, comma: `(${marker},` }[form]
    const closing = { prefix: '', block: '}', comma: ')' }[form]
    before.set(node.start, (before.get(node.start) ?? '') + opening)
    after.set(node.end, closing + (after.get(node.end) ?? ''))
  }
  const top = source.startsWith('#!') ? source.indexOf('\n') + 1 : 0
  before.set(top, `const $ran=${flags};${before.get(top) ?? ''}`)
  const offsets = [...new Set([0, ...before.keys(), ...after.keys()])].sort((a, b) => a - b)
  return offsets
    .map((at, index) => [after.get(at), before.get(at), source.slice(at, offsets[index + 1])])
    .flat()
    .join('')
}
