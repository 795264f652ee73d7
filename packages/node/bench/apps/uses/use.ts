/** What a person does with an application, in steps that a test can repeat and check. */
import assert from 'node:assert/strict'

export interface Use {
  /** Rejects while the application does not work yet. */
  check(): Promise<unknown>
  /** Does what is done once, such as making an account. */
  setUp?(): Promise<unknown>
  /** Stores a short text of letters and digits. */
  add(note: string): Promise<unknown>
  /** Returns what the application shows of these texts. */
  list(notes: readonly string[]): Promise<string>
}

export const PASSWORD = 'only-for-this-test'

/** An HTTP client that keeps its connections and cookies, and repeats no request. */
export class Browser {
  readonly #base: string
  readonly #cookies = new Map<string, string>()
  /** These are sent with each request. */
  readonly headers: Record<string, string> = {}

  constructor(base: string) {
    this.#base = base
  }

  /** Rejects if the status is an error. */
  async ask(method: string, path: string, body?: string | object): Promise<string> {
    const isJson = typeof body === 'object' && !(body instanceof URLSearchParams)
    const cookie = [...this.#cookies.values()].join('; ')
    const response = await fetch(`${this.#base}${path}`, {
      ...{ method, redirect: 'manual' },
      ...(body !== undefined && { body: isJson ? JSON.stringify(body) : (body as string) }),
      headers: { ...this.headers, cookie, ...(isJson && { 'content-type': 'application/json' }) },
    })
    for (const [pair = ''] of response.headers.getSetCookie().map((line) => line.split(';')))
      this.#cookies.set(pair.replace(/=.*/, ''), pair)
    const text = await response.text()
    assert(response.status < 400, `${method} ${path}: ${response.status} ${text.slice(0, 300)}`)
    return text
  }

  submit(path: string, fields: Readonly<Record<string, string>>): Promise<string> {
    return this.ask('POST', path, new URLSearchParams(fields))
  }

  /** Reads the pages in turn, and joins them. */
  async readAll(paths: readonly string[]): Promise<string> {
    let all = ''
    for (const path of paths) all += await this.ask('GET', path)
    return all
  }

  logIn(user: string): void {
    this.headers['authorization'] = `Basic ${btoa(`${user}:${PASSWORD}`)}`
  }
}
