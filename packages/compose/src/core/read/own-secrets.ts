/**
 * Decides whether an unset secret belongs to the project's own services. Only then is a random
 * value of any use. See ADR 0073.
 */
import type { WantedPassword } from '../model/project-source.ts'
import { entriesAt, type Outline } from '../model/outline.ts'
import {
  anyOf,
  formOf,
  GENERATED,
  isGeneratedByName,
  issuerWordsOf,
  secretKindOf,
  wordsOf,
} from '../model/secret-names.ts'
import { settingsIn, usesIn } from '../model/variables.ts'

/** Matches the images of servers that take their own password from a setting. */
const SERVER = anyOf(
  /^(?:postgres(?:ql)?|postgis|pgvect\w+(?:-rs)?|timescaledb(?:-ha)?|mariadb|mongo(?:db)?)$/,
  /^(?:mysql|percona|clickhouse|redis(?:-stack)?)(?:-server)?$/,
  /^(?:valkey|keydb|rabbitmq|couchdb|influxdb|elasticsearch|minio|meilisearch|typesense|qdrant)$/,
)
/** Matches those settings. */
const SERVER_SETTING = anyOf(
  /^(?:POSTGRES(?:QL)?|MYSQL|MARIADB|MONGO(?:DB|_INITDB)|MINIO)_(?:ROOT_)?PASSWORD$/,
  /^(?:REDIS|VALKEY|RABBITMQ|COUCHDB|CLICKHOUSE|ELASTIC)_(?:PASSWORD|DEFAULT_PASS)$/,
  /^DOCKER_INFLUXDB_INIT_(?:PASSWORD|ADMIN_TOKEN)$/,
  /^(?:MINIO_(?:ACCESS|SECRET)|MEILI_MASTER|TYPESENSE_API|QDRANT__SERVICE__API)_KEY$/,
)
/** Matches the secrets with which an application signs or encrypts. They have no other party. */
const INTERNAL = anyOf(
  /(?:^|_)(?:JWT|SESSION|COOKIE|CSRF|ENCRYPTION|ENC|CRYPTO|INTERNAL)_?(?:SECRET|KEY|TOKEN|PASS)/,
  /(?:(?:NEXT|BETTER_)AUTH_SECRET|SALT|PEPPER|KEY_BASE|SEED)$/,
)
/** Matches keys that are issued or have a fixed form, even if several services use them. */
const NEVER_SHARED = /API_?(?:KEY|TOKEN)|ACCESS|PRIVATE|PUBLI|ANON|SERVICE_(?:ROLE_)?KEY|VAPID/i
/** Matches the end of a secret's name, which leaves the prefix that its neighbors share. */
const ENDING =
  /(?:(?:APP|SIGNING|WEBHOOK|ACCESS|AUTH)_)?(?:(?:SECRET_)?KEY|PASS(?:WO?R?D)?|PWD?|SECRET|TOKEN)$/i
/** Matches prefixes that say nothing about whose secret it is. */
const GENERIC_PREFIX = /^(?:(?:APP|ADMIN|SERVER|SITE|WEB|UI|INIT)_)?$/i
/** Matches the variables that a deploy fills with the project's own address. */
const OWN_ADDRESS = /\$\{?(?:SERVICE_(?:URL|FQDN)_|APP_(?:DOMAIN|HOST)|DEVICE_|MYCELIUM_HOST)/
const ACCOUNT_ENDINGS = ['ID', 'APP_ID', 'CLIENT_ID', 'SECRET_ID', 'KEY_ID', 'ACCOUNT_SID']
const ADDRESS_ENDINGS = ['HOST', 'HOSTNAME', 'SERVER', 'URL', 'ENDPOINT']
const VARIABLE = /\$(?:\{(\w+)(?::?-([^}]*)|:?\?[^}]*)?\}|(\w+))/g
/** Matches a URL's password and host. */
const LOGIN_URL = /:\/\/[^\s:/@]*:\$\{?(\w+)[^\s@]{0,80}@((?:\$\{[^}]*\}|[^\s/:?])+)/g

/** A place where a service uses a variable. */
interface Use {
  readonly service: string
  /** The name of the setting that the variable is the whole value of. */
  readonly setting: string | undefined
}

/** Answers for the variables of one project. */
export class SecretOwners {
  readonly #given: ReadonlyMap<string, string>
  readonly #uses = new Map<string, Use[]>()
  /** The value of each setting, by service and name. */
  readonly #settings = new Map<string, string>()
  /** The last part of each service's image name. */
  readonly #programs = new Map<string, string>()
  readonly #ownHosts = new Set(['localhost'])
  /** The hosts of the URLs in which each variable is the password. */
  readonly #loginHosts = new Map<string, string[]>()
  readonly #requiredByServer = new Set<string>()
  readonly #base64 = new Set<string>()

  /** @param given - the variables that are set */
  constructor(outline: Outline, given: ReadonlyMap<string, string>) {
    this.#given = given
    for (const { path, value = '' } of entriesAt(outline, 'services.*.image'))
      this.#programs.set(path[1] ?? '', this.#filled(value).replaceAll(/^.*\/|[:@].*$/g, ''))
    const hosts = ['container_name', 'hostname', 'networks.*.aliases.*', 'networks.*.ipv4_address']
    for (const { path, value } of entriesAt(
      outline,
      'services.*',
      ...hosts.map((key) => `services.*.${key}`),
    ))
      this.#ownHosts.add((value ?? path[1] ?? '').toLowerCase())
    for (const { service, name, value = `\${${name}}` } of settingsIn(outline)) {
      this.#settings.set(`${service} ${name}`, value)
      const [, whole] = /^(?:base64:)?\$\{?(\w+)(?::?\?[^}]*)?\}?$/.exec(value) ?? []
      if (whole !== undefined) add(this.#uses, whole, { service, setting: name })
      if (whole !== undefined && (value.startsWith('base64:') || /FERNET/.test(name)))
        this.#base64.add(whole)
    }
    let previous = ''
    for (const entry of outline) {
      const { path, value = '' } = entry
      const [section, service = ''] = path
      for (const [, name = '', host = ''] of value.matchAll(LOGIN_URL))
        add(this.#loginHosts, name, host)
      for (const [, name = ''] of `${previous} ${value}`.matchAll(/--requirepass\W+\$\{?(\w+)/g))
        this.#requiredByServer.add(name)
      previous = value.slice(-'--requirepass'.length)
      for (const { name } of section === 'services' ? usesIn([entry]) : [])
        add(this.#uses, name, { service, setting: undefined })
    }
  }

  /** Returns what to generate for an unset variable, or undefined if it must stay empty. */
  passwordFor(name: string): WantedPassword | undefined {
    if (GENERATED.test(name)) return formOf(name)
    if (!this.#isOwn(name)) return undefined
    const wanted = formOf(name, this.#base64.has(name) || /FERNET/i.test(name))
    return isGeneratedByName(name) ? wanted : { ...wanted, mayStayEmpty: true }
  }

  #isOwn(name: string): boolean {
    const uses = this.#uses.get(name) ?? []
    const isTakenByServer = ({ service, setting = '' }: Use): boolean =>
      SERVER.test(this.#programs.get(service) ?? '') && SERVER_SETTING.test(setting)
    if (this.#requiredByServer.has(name) || uses.some(isTakenByServer)) return true
    const kind = uses.some(({ setting }) => setting === 'APP_KEY') ? 'own key' : secretKindOf(name)
    if (kind === undefined) return false
    const services = [...new Set(uses.map(({ service }) => service))]
    // Services of one image, such as a server and its worker, share their outside accounts too.
    const isShared = new Set(services.map((one) => this.#programs.get(one) ?? '')).size > 1
    const ownWords = new Set(services.flatMap((one) => this.#wordsFor(one)))
    const [first = ''] = wordsOf(name)
    const isForOwnService = isShared && ownWords.has(first)
    if (kind === 'key' && !isForOwnService && (!isShared || NEVER_SHARED.test(name))) return false
    const isInternal = INTERNAL.test(name)
    const isLocal = isInternal || /(?:ADMIN|ROOT|SUPERUSER)_?PASS/i.test(name)
    const issuers = issuerWordsOf(name).filter(
      (word) =>
        !(ownWords.has(word) && (isShared || isLocal)) &&
        !(word === 'API' && (isInternal || isForOwnService)),
    )
    if (issuers.length > 0) return false
    if (isInternal || (isLocal && isShared)) return true
    const settings = uses.flatMap(({ setting = name }) => (setting === name ? [] : setting))
    if (!isShared && settings.length > 0 && settings.every(isIssuedSetting)) return false
    if (this.#loginHosts.get(name)?.some((host) => this.#isOutside(host))) return false
    return !uses.some(({ service, setting = name }) =>
      [name, setting].some((one) => this.#hasOutsideNeighbor(service, one)),
    )
  }

  /** Returns the words by which a variable's name may refer to a service. */
  #wordsFor(service: string): string[] {
    return [service, this.#programs.get(service) ?? ''].flatMap(wordsOf)
  }

  /** True if a setting with the same prefix names an account, or a server outside the project. */
  #hasOutsideNeighbor(service: string, name: string): boolean {
    const prefix = name.replace(ENDING, '')
    if (GENERIC_PREFIX.test(prefix)) return false
    const valuesOf = (endings: readonly string[]): string[] =>
      endings.flatMap((ending) => this.#settings.get(`${service} ${prefix}${ending}`) ?? [])
    const isPassword = /PASS|PWD?$/i.test(name.slice(prefix.length))
    if (!isPassword && valuesOf(ACCOUNT_ENDINGS).length > 0) return true
    // An application's own address is no sign of another party. A client of the application, such
    // as its exporter, has a similar name, but takes a password.
    const program = this.#programs.get(service) || service
    const isOfItself = isPassword
      ? `${wordsOf(program).join('_')}_` === prefix
      : this.#wordsFor(service).includes(wordsOf(prefix)[0] ?? '')
    return !isOfItself && valuesOf(ADDRESS_ENDINGS).some((value) => this.#isOutside(value))
  }

  /** True if a host name or URL is left to the user, or is not that of a service. */
  #isOutside(address: string): boolean {
    if (this.#ownHosts.has(address.toLowerCase()) || OWN_ADDRESS.test(address)) return false
    const host = this.#filled(address)
      .replaceAll(/^.*(?:\/\/|@)|[:/].*$/g, '')
      .toLowerCase()
    if (host === '') return true
    // A name without a dot resolves only inside the project.
    return host.includes('.') && !this.#ownHosts.has(host) && !/^(?:127|0)\./.test(host)
  }

  /** Fills in the variables that are set, and the defaults of the others. */
  #filled(text: string): string {
    return text.replaceAll(
      VARIABLE,
      (_, braced?: string, fallback?: string, bare?: string) =>
        this.#given.get(braced ?? bare ?? '') || fallback || '',
    )
  }
}

/** True if a setting names a third party. An application also has a password for its own API. */
const isIssuedSetting = (setting: string): boolean =>
  issuerWordsOf(setting).some((word) => word !== 'API') && !INTERNAL.test(setting)

function add<Value>(lists: Map<string, Value[]>, key: string, value: Value): void {
  const list = lists.get(key) ?? []
  lists.set(key, list)
  list.push(value)
}
