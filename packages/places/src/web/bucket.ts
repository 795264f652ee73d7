import { createHash, randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { PlaceFullError } from '@mycelium/interface'
import type { PlaceFile } from '@mycelium/interface'
import { AwsV4Signer } from 'aws4fetch'
import { BUSY_TRIES_MAX, STORE_FILE_BYTES_MAX } from '../constants.ts'
import { readBucketPage } from '../core/listings.ts'
import { checkKnown } from '../known-files.ts'
import type { Backend, FilePart, PlaceLogin } from '../types.ts'
import { HttpClient, isBusy, isSuccess, retryAfterMsOf } from './http-client.ts'
import type { HttpResponse, HttpRequest, WebAddress } from './http-client.ts'
import { contentOf, largeGet } from './large-files.ts'

/** The pause before the first retry, about one small upload. It doubles with each retry. */
const RETRY_PAUSE_MS = 50
/**
 * The statuses that are retried. 409 means that another upload of the name is in progress and may
 * yet fail. 429 is R2's limit of one write per name and second. Amazon asks clients to retry 500
 * and 503, which a proxy reports as 502 or 504.
 */
const RETRY_STATUSES: ReadonlySet<number> = new Set([409, 429, 500, 502, 503, 504])

/** `isOfStore` marks a call of a file store, which has the time to obey `Retry-After`. */
type BucketRequest = HttpRequest & { readonly isOfStore?: boolean }
type BucketAddress = WebAddress & { readonly region: string }

/** A witness in an S3-compatible store, addressed path-style. Each file is one object. */
export class Bucket implements Backend {
  readonly #address: BucketAddress
  readonly #login: PlaceLogin | undefined
  readonly #client: HttpClient

  constructor(address: BucketAddress, login: PlaceLogin | undefined) {
    this.#address = address
    this.#login = login
    this.#client = new HttpClient(address)
  }

  async create(
    { path, data: body }: PlaceFile,
    beside: readonly PlaceFile[],
    signal: AbortSignal,
  ): Promise<boolean> {
    await checkKnown(this.#address.url, beside, (known) => this.read(known, signal))
    const headers = { 'if-none-match': '*' }
    const response = await this.#fetch({ method: 'PUT', path, headers, body }, signal)
    if (isSuccess(response)) return true
    if (response.status === 412) return false
    if (response.status !== 501) throw this.#failure(response)
    throw this.#client.failure(response, 'it has no conditional PUT: choose another store')
  }

  async read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const response = await this.#fetch({ method: 'GET', path }, signal)
    return response.status === 200 ? response.body : this.#checkMissing(response)
  }

  async readLarge(
    path: string,
    part: FilePart | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const response = await this.#fetch({ ...largeGet(path, part), isOfStore: true }, signal)
    return contentOf(response, part) ?? this.#checkMissing(response)
  }

  /** Throws unless the response says that the object does not exist. */
  #checkMissing(response: HttpResponse): undefined {
    if (codeOf(response) === 'NoSuchKey') return undefined
    if (codeOf(response) !== 'AccessDenied') throw this.#failure(response)
    // Amazon also says this for a missing object, if the key may not list the bucket.
    throw this.#client.failure(
      response,
      'AccessDenied: the key needs s3:GetObject and s3:ListBucket',
    )
  }

  async write(
    { path, data: body }: PlaceFile,
    signal: AbortSignal,
    isOfStore = false,
  ): Promise<void> {
    const response = await this.#fetch({ method: 'PUT', path, body, isOfStore }, signal)
    if (!isSuccess(response)) throw this.#failure(response)
  }

  writeAtomically(file: PlaceFile, signal: AbortSignal): Promise<void> {
    return this.write(file, signal, true)
  }

  async list(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    // The request goes to the bucket itself, and has the rest of the path as its prefix.
    const own = new URL(this.#address.url).pathname.slice(1)
    const base = this.#address.base.slice(0, own === '' ? undefined : -own.length - 1)
    const prefix = `${own === '' ? '' : `${own}/`}${folder}/`.replaceAll('/', '%2F')
    const query = `delimiter=%2F&list-type=2&prefix=${prefix}`
    const names: string[] = []
    for (let token = ''; ;) {
      const request = { method: 'GET', base, path: `?${token}${query}`, isOfStore: true }
      const response = await this.#fetch({ ...request, bytesMax: STORE_FILE_BYTES_MAX }, signal)
      const page = isSuccess(response) ? readBucketPage(response.body.toString()) : undefined
      if (page === undefined) throw this.#failure(response)
      for (const name of page.names) names.push(name)
      if (page.next === undefined) return names
      token = `continuation-token=${encodeURIComponent(page.next)}&`
    }
  }

  async remove(path: string, signal: AbortSignal): Promise<void> {
    const response = await this.#fetch({ method: 'DELETE', path }, signal)
    if (!isSuccess(response) && codeOf(response) !== 'NoSuchKey') throw this.#failure(response)
  }

  isServedHere(): Promise<boolean> {
    return this.#client.isHere()
  }

  close(): void {
    this.#client.close()
  }

  /** Sends a request with retries. The pauses are random so that writers do not collide again. */
  async #fetch(message: BucketRequest, signal: AbortSignal): Promise<HttpResponse> {
    for (let tries = 1; ; tries++) {
      const response = await this.#fetchOnce(message, signal)
      if (!RETRY_STATUSES.has(response.status) || tries === BUSY_TRIES_MAX) return response
      if (message.isOfStore && retryAfterMsOf(response) !== undefined) return response
      const longestMs = RETRY_PAUSE_MS * 2 ** (tries - 1)
      await delay(randomInt(longestMs / 2, longestMs), undefined, { signal })
    }
  }

  async #fetchOnce(given: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    // A bucket with Object Lock refuses an upload without this checksum.
    const md5 = given.body && {
      'content-md5': createHash('md5').update(given.body).digest('base64'),
    }
    const message = { ...given, headers: { ...given.headers, ...md5 } }
    if (this.#login === undefined) return this.#client.fetch(message, signal)
    const { method, path, body = '', base = this.#address.base } = message
    const hash = createHash('sha256').update(body).digest('hex')
    const { headers } = await new AwsV4Signer({
      method,
      url: base + path,
      headers: { ...message.headers, 'x-amz-content-sha256': hash },
      accessKeyId: this.#login.user,
      secretAccessKey: this.#login.password,
      service: 's3',
      region: this.#address.region,
    }).sign()
    return this.#client.fetch({ ...message, headers: Object.fromEntries(headers) }, signal)
  }

  #failure(response: HttpResponse): Error {
    const code = codeOf(response)
    if (code?.endsWith('QuotaExceeded')) return new PlaceFullError(this.#address.url)
    const advice = adviceFor(response, this.#address.region) ?? this.#explanationOf(response)
    const why = [code, advice].filter(Boolean).join(': ') || undefined
    // Amazon ends an upload that has stalled with the status 400.
    return this.#client.failure(response, why, isBusy(response) || code === 'RequestTimeout')
  }

  /** Returns the server's own words, if they are one plain line that echoes no credentials. */
  #explanationOf({ body }: HttpResponse): string | undefined {
    const [, text] = /<Message>([ -;=-~]{1,300}?)\.?<\/Message>/.exec(body.toString('latin1')) ?? []
    const secrets = this.#login ? [this.#login.user, this.#login.password] : []
    return secrets.some((secret) => text?.includes(secret)) ? undefined : text
  }
}

function adviceFor(response: HttpResponse, ownRegion: string): string | undefined {
  const code = codeOf(response)
  if (code === 'RequestTimeTooSkewed') return 'set the clock of this machine'
  if (code !== 'AuthorizationHeaderMalformed' && response.status !== 301) return undefined
  const region = String(response.headers['x-amz-bucket-region'] ?? ownRegion)
  return region !== ownRegion && /^[a-z\d-]{1,32}$/.test(region)
    ? `the bucket is in ${region}, so use that region's endpoint and &region=${region}`
    : 'is &region= right?'
}

function codeOf({ body }: HttpResponse): string | undefined {
  return /<Code>([A-Za-z]{1,64})<\/Code>/.exec(body.toString('latin1'))?.[1]
}
