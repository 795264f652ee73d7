/** An authenticating client for one repository of a registry (OCI distribution spec 1.1). */
import { buffer } from 'node:stream/consumers'
import { apiHostOf, type ImageReference, isLoopback } from '../core/image-reference.ts'
import {
  type Challenge,
  describeFailure,
  readChallenge,
  readToken,
} from '../core/registry-answers.ts'
import { type Answer, ask, bodyOf, nextUrl, type RequestLimits, PullFailure } from './http.ts'

/**
 * Registry credentials. Pass an access token as the password. An identity token is what `docker
 * login` stores for some registries.
 */
export type RegistryLogin =
  | { readonly user: string; readonly password: string }
  | { readonly identityToken: string }

interface RepositoryInit extends RequestLimits {
  readonly login: RegistryLogin | undefined
  readonly isPlainHttp: boolean
}

type Headers = Readonly<Record<string, string>>

export class Repository {
  readonly #name: string
  readonly #login: RegistryLogin | undefined
  readonly #limits: RequestLimits
  readonly #base: URL
  #authorization: string | undefined
  #hasAnswered = false

  /** @throws {PullFailure} if the registry's host is invalid */
  constructor({ registry, repository }: ImageReference, init: RepositoryInit) {
    const { login, isPlainHttp, ...limits } = init
    const scheme = isPlainHttp ? 'http' : 'https'
    const base = URL.parse(`${scheme}://${apiHostOf(registry)}/v2/${repository}/`)
    if (!base) throw new PullFailure('unreached', `${registry} is not a valid address`)
    this.#name = repository
    this.#login = login
    this.#limits = limits
    this.#base = base
  }

  /**
   * Fetches a path. It authenticates whenever the registry asks, because a token may expire while a
   * layer is downloaded.
   *
   * @throws {PullFailure}
   */
  async get(path: string, headers: Headers): Promise<Answer> {
    let answer = await this.#ask(path, headers)
    // Only the registry itself, not a redirect target, may say where the password is sent.
    const isAsked = answer.status === 401 && answer.url.origin === this.#base.origin
    const challenge = isAsked && readChallenge(answer.response.headers['www-authenticate'] ?? '')
    if (challenge) {
      answer.response.destroy()
      this.#authorization = await this.#authorize(challenge)
      answer = await this.#ask(path, headers)
    }
    if (answer.status === 200 || answer.status === 206) return answer
    throw this.#failure(answer, describeFailure(answer.status, await buffer(bodyOf(answer))))
  }

  async #ask(path: string, headers: Headers): Promise<Answer> {
    const requestOptions = { ...this.#limits, headers, authorization: this.#authorization }
    const answer = await ask(new URL(path, this.#base), requestOptions).catch((error: unknown) => {
      const isPlain = error instanceof PullFailure && error.problem === 'plain-http'
      if (!isPlain || this.#hasAnswered || !isLoopback(this.#base.host)) throw error
      this.#base.protocol = 'http:'
      return ask(new URL(path, this.#base), requestOptions)
    })
    this.#hasAnswered = true
    return answer
  }

  async #authorize(challenge: Challenge): Promise<string | undefined> {
    const login = this.#login
    const pair = login && 'user' in login ? `${login.user}:${login.password}` : undefined
    const authorization = pair && `Basic ${Buffer.from(pair).toString('base64')}`
    if (challenge.scheme === 'basic') return authorization
    const { realm, service } = challenge
    const url = nextUrl(this.#base, realm)
    const fields = { scope: `repository:${this.#name}:pull`, ...(service && { service }) }
    const form =
      login &&
      'identityToken' in login &&
      new URLSearchParams({
        ...{ ...fields, client_id: 'mycelium' },
        ...{ grant_type: 'refresh_token', refresh_token: login.identityToken },
      })
    if (!form) for (const [key, value] of Object.entries(fields)) url.searchParams.set(key, value)
    const answer = await ask(url, { ...this.#limits, authorization, ...(form && { form }) })
    const token = readToken(await buffer(bodyOf(answer)))
    if (answer.status === 200 && token !== undefined) return `Bearer ${token}`
    throw this.#failure(answer, `HTTP ${answer.status}, no token`)
  }

  #failure({ url: { host }, status }: Answer, said: string): PullFailure {
    if (status === 401 || status === 403) {
      const wish = this.#login ? 'refuses the credentials' : 'requires credentials'
      return new PullFailure('login', `${host} ${wish}, or has no ${this.#name} (${said})`)
    }
    if (status === 404) return new PullFailure('missing', `${host} does not have it (${said})`)
    const isTransient = status === 408 || status === 429 || status >= 500
    return new PullFailure(isTransient ? 'passing' : 'answer', `${host} answers ${said}`)
  }
}
