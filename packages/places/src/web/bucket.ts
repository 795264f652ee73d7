import { createHash } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { PlaceFullError } from '@mycelium/interface'
import type { PlaceFile } from '@mycelium/interface'
import { AwsV4Signer } from 'aws4fetch'
import { TRIES_MAX } from '../constants.ts'
import { checkKnown } from '../known-files.ts'
import type { Backend, PlaceLogin } from '../types.ts'
import { isDone, Server } from './server.ts'
import type { Answer, Question, WebAddress } from './server.ts'

/** Before the second try, and twice as long before each further one: about one small upload. */
const CONFLICT_PAUSE_MS = 50

type BucketAddress = WebAddress & { readonly region: string }

/** Objects of an S3-compatible store, addressed by path. A file is the object of its name. */
export class Bucket implements Backend {
  readonly #address: BucketAddress
  readonly #login: PlaceLogin | undefined
  readonly #server: Server

  constructor(address: BucketAddress, login: PlaceLogin | undefined) {
    this.#address = address
    this.#login = login
    this.#server = new Server(address)
  }

  async create(
    { path, data: body }: PlaceFile,
    beside: readonly PlaceFile[],
    signal: AbortSignal,
  ): Promise<boolean> {
    await checkKnown(this.#address.url, beside, (known) => this.read(known, signal))
    const headers = { 'if-none-match': '*' }
    for (let tries = 1; ; tries++) {
      const answer = await this.#ask({ method: 'PUT', path, headers, body }, signal)
      if (isDone(answer)) return true
      if (answer.status === 412) return false
      // 409: another upload of this name is under way, and may yet fail.
      if (answer.status !== 409 || tries === TRIES_MAX) throw this.#failure(answer)
      await delay(CONFLICT_PAUSE_MS * 2 ** (tries - 1), undefined, { signal })
    }
  }

  async read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const answer = await this.#ask({ method: 'GET', path }, signal)
    if (answer.status === 200) return answer.body
    if (codeOf(answer) === 'NoSuchKey') return undefined
    throw this.#failure(answer)
  }

  async write({ path, data: body }: PlaceFile, signal: AbortSignal): Promise<void> {
    const answer = await this.#ask({ method: 'PUT', path, body }, signal)
    if (!isDone(answer)) throw this.#failure(answer)
  }

  async remove(path: string, signal: AbortSignal): Promise<void> {
    const answer = await this.#ask({ method: 'DELETE', path }, signal)
    if (!isDone(answer) && codeOf(answer) !== 'NoSuchKey') throw this.#failure(answer)
  }

  isServedHere(): Promise<boolean> {
    return this.#server.isHere()
  }

  close(): void {
    this.#server.close()
  }

  async #ask(question: Question, signal: AbortSignal): Promise<Answer> {
    if (this.#login === undefined) return this.#server.ask(question, signal)
    const { method, path, body = '' } = question
    const hash = createHash('sha256').update(body).digest('hex')
    const { headers } = await new AwsV4Signer({
      method,
      url: this.#address.base + path,
      headers: { ...question.headers, 'x-amz-content-sha256': hash },
      accessKeyId: this.#login.user,
      secretAccessKey: this.#login.password,
      service: 's3',
      region: this.#address.region,
    }).sign()
    return this.#server.ask({ ...question, headers: Object.fromEntries(headers) }, signal)
  }

  #failure(answer: Answer): Error {
    const code = codeOf(answer)
    if (code?.endsWith('QuotaExceeded')) return new PlaceFullError(this.#address.url)
    const isOfRegion = code === 'AuthorizationHeaderMalformed'
    return this.#server.failure(answer, isOfRegion ? `${code}: is &region= right?` : code)
  }
}

function codeOf({ body }: Answer): string | undefined {
  return /<Code>([A-Za-z]{1,64})<\/Code>/.exec(body.toString('latin1'))?.[1]
}
