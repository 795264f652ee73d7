import { createHash, randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { PlaceFullError } from '@mycelium/interface'
import type { PlaceFile } from '@mycelium/interface'
import { AwsV4Signer } from 'aws4fetch'
import { BUSY_TRIES_MAX } from '../constants.ts'
import { checkKnown } from '../known-files.ts'
import type { Backend, PlaceLogin } from '../types.ts'
import { isDone, Server } from './server.ts'
import type { Answer, Question, WebAddress } from './server.ts'

/** The pause before the first retry, about one small upload. It doubles with each retry. */
const RETRY_PAUSE_MS = 50
/**
 * The statuses that are retried. 409 means that another upload of the name is in progress and may
 * yet fail. 429 is R2's limit of one write per name and second. Amazon asks clients to retry 500
 * and 503, which a proxy reports as 502 or 504.
 */
const PASSING_STATUSES: ReadonlySet<number> = new Set([409, 429, 500, 502, 503, 504])

type BucketAddress = WebAddress & { readonly region: string }

/** A witness in an S3-compatible store, addressed path-style. Each file is one object. */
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
    const answer = await this.#ask({ method: 'PUT', path, headers, body }, signal)
    if (isDone(answer)) return true
    if (answer.status === 412) return false
    if (answer.status !== 501) throw this.#failure(answer)
    throw this.#server.failure(answer, 'it has no conditional PUT: choose another store')
  }

  async read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const answer = await this.#ask({ method: 'GET', path }, signal)
    if (answer.status === 200) return answer.body
    if (codeOf(answer) === 'NoSuchKey') return undefined
    if (codeOf(answer) !== 'AccessDenied') throw this.#failure(answer)
    // Amazon also says this for a missing object, if the key may not list the bucket.
    throw this.#server.failure(answer, 'AccessDenied: the key needs s3:GetObject and s3:ListBucket')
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

  /** Sends a request with retries. The pauses are random so that writers do not collide again. */
  async #ask(question: Question, signal: AbortSignal): Promise<Answer> {
    for (let tries = 1; ; tries++) {
      const answer = await this.#askOnce(question, signal)
      if (!PASSING_STATUSES.has(answer.status) || tries === BUSY_TRIES_MAX) return answer
      const longestMs = RETRY_PAUSE_MS * 2 ** (tries - 1)
      await delay(randomInt(longestMs / 2, longestMs), undefined, { signal })
    }
  }

  async #askOnce(question: Question, signal: AbortSignal): Promise<Answer> {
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
    const advice = adviceFor(answer, this.#address.region)
    return this.#server.failure(answer, [code, advice].filter(Boolean).join(': ') || undefined)
  }
}

function adviceFor(answer: Answer, ownRegion: string): string | undefined {
  const code = codeOf(answer)
  if (code === 'RequestTimeTooSkewed') return 'set the clock of this machine'
  if (code !== 'AuthorizationHeaderMalformed' && answer.status !== 301) return undefined
  const region = String(answer.headers['x-amz-bucket-region'] ?? ownRegion)
  return region !== ownRegion && /^[a-z\d-]{1,32}$/.test(region)
    ? `the bucket is in ${region}, so use that region's endpoint and &region=${region}`
    : 'is &region= right?'
}

function codeOf({ body }: Answer): string | undefined {
  return /<Code>([A-Za-z]{1,64})<\/Code>/.exec(body.toString('latin1'))?.[1]
}
