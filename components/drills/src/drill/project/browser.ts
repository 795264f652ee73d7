import { Child, ownProgram } from '../../demo/child.ts'
import { DrillFailedError } from '../until.ts'
import type { DrillLan } from './lan.ts'
import type { PageEvent } from './page-reader.ts'
import { PAGE, WEB_PORT } from './shop.ts'

/** A web client in its own process, on the LAN's laptop. */
export class Browser implements AsyncDisposable {
  readonly #lan: DrillLan
  readonly #child: Child<object, PageEvent>
  #body: string | undefined

  constructor(lan: DrillLan, host: string) {
    this.#lan = lan
    this.#child = new Child(
      ['page-reader', '--host', host, '--port', `${WEB_PORT}`],
      ({ body }) => (this.#body = body),
      { ...ownProgram(), prefix: lan.laptop.prefix },
    )
  }

  /** Fetches the shop's page over a new connection, and returns the milliseconds taken. */
  async open(timeoutMs: number): Promise<number> {
    this.#body = undefined
    this.#child.tell({})
    const check = (): Promise<string | undefined> =>
      Promise.resolve(this.#body === undefined ? this.#child.complaint || 'no answer' : undefined)
    const ms = await this.#lan.formation.wait(check, 'a new connection', timeoutMs)
    if (this.#body !== PAGE) throw new DrillFailedError(`the page says ${String(this.#body)}`)
    return ms
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.stop()
  }
}
