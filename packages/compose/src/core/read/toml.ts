/**
 * Reads TOML 1.0 (toml.io) as far as templates need it. Numbers, booleans and dates stay texts, and
 * a key that is defined twice takes its last value. An unknown escape stays as it is written.
 */

type Table = Record<string, unknown>

const DEPTH_MAX = 32
const BLANK = /(?:\s+|#.*)*/y
const SPACE = /[ \t]*/y
const LINE_END = /[ \t]*(?:#.*)?(?:\n|$)/y
const ESCAPE = /\\(?:u([\dA-Fa-f]{4})|U(00(?:0[\dA-Fa-f]|10)[\dA-Fa-f]{4})|[ \t]*\n\s*|(.))/gs
const ESCAPED: Readonly<Record<string, string>> = {
  ...{ b: '\b', t: '\t', n: '\n', f: '\f', r: '\r' },
  ...{ '"': '"', '\\': '\\' },
}

/** Parses a text whose lines end in LF. For an invalid one, it returns the line of the fault. */
export function parseToml(
  text: string,
): { readonly table: Table } | { readonly faultLine: number } {
  const reader = new TomlReader(text)
  try {
    return { table: reader.document() }
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return { faultLine: text.slice(0, reader.offset).split('\n').length }
  }
}

/** A table has no prototype, so that a key such as `__proto__` is an ordinary one. */
const newTable = (): Table => Object.create(null) as Table

function fail(): never {
  throw new SyntaxError('invalid TOML')
}

/** Returns the table at a path, and creates it if needed. Of an array, it takes the last table. */
function tableAt(root: Table, keys: readonly string[]): Table {
  return keys.reduce((outer, key) => {
    const found = (outer[key] ??= newTable())
    const inner: unknown = Array.isArray(found) ? found.at(-1) : found
    return typeof inner === 'object' ? (inner as Table) : fail()
  }, root)
}

class TomlReader {
  offset = 0
  readonly #text: string

  constructor(text: string) {
    this.#text = text
  }

  document(): Table {
    const root = newTable()
    let table = root
    for (this.#take(BLANK); this.offset < this.#text.length; this.#take(BLANK)) {
      if (this.#take(/\[\[/y)) {
        const keys = this.#keys(/\]\]/y)
        const list = (tableAt(root, keys.slice(0, -1))[keys.at(-1) ?? ''] ??= [])
        table = newTable()
        if (Array.isArray(list)) list.push(table)
        else fail()
      } else if (this.#take(/\[/y)) table = tableAt(root, this.#keys(/\]/y))
      else this.#assign(table, 0)
      if (!this.#take(LINE_END)) fail()
    }
    return root
  }

  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.offset
    const match = pattern.exec(this.#text)
    if (match) this.offset = pattern.lastIndex
    return match
  }

  #keys(end: RegExp): string[] {
    const keys: string[] = []
    do {
      this.#take(SPACE)
      keys.push(this.#take(/[\w-]+/y)?.[0] ?? this.#string() ?? fail())
      this.#take(SPACE)
    } while (this.#take(/\./y))
    return this.#take(end) ? keys : fail()
  }

  #assign(table: Table, depth: number): void {
    const keys = this.#keys(/=[ \t]*/y)
    tableAt(table, keys.slice(0, -1))[keys.at(-1) ?? ''] = this.#value(depth + 1)
  }

  #value(depth: number): unknown {
    if (depth > DEPTH_MAX) fail()
    if (this.#take(/\[/y)) {
      const items: unknown[] = []
      this.#items(/\]/y, () => items.push(this.#value(depth + 1)))
      return items
    }
    if (this.#take(/\{/y)) {
      const table = newTable()
      this.#items(/\}/y, () => this.#assign(table, depth))
      return table
    }
    const bare = this.#take(/true|false|[-+]?(?:inf|nan|\d[\w.:+-]*(?: \d\d:[\w.:+-]*)?)/y)?.[0]
    return bare?.replaceAll('_', '') ?? this.#string() ?? fail()
  }

  #items(end: RegExp, readItem: () => unknown): void {
    for (this.#take(BLANK); !this.#take(end); this.#take(BLANK)) {
      readItem()
      this.#take(BLANK)
      if (this.#take(end)) return
      if (!this.#take(/,/y)) fail()
    }
  }

  #string(): string | undefined {
    const literal = this.#take(/'''\n?(.*?'{0,2})'''/sy) ?? this.#take(/'([^'\n]*)'/y)
    if (literal) return literal[1]
    const basic =
      this.#take(/"""\n?((?:[^\\]|\\.)*?"{0,2})"""/sy) ?? this.#take(/"((?:[^"\\\n]|\\.)*)"/y)
    return basic?.[1]?.replaceAll(ESCAPE, (_, short?: string, long?: string, sign?: string) => {
      const digits = short ?? long
      if (digits) return String.fromCodePoint(parseInt(digits, 16))
      return sign === undefined ? '' : (ESCAPED[sign] ?? `\\${sign}`)
    })
  }
}
