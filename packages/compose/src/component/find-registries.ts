/** Finds how the guest may connect to a project's registries, from options and files. */
import { X509Certificate } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { codeOf, UsageError } from '@mycelium/component'
import { readBounded } from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import type { RegistrySettings } from '../core/model/project-source.ts'
import { referenceOf } from '../read/find-images.ts'
import { AUTHORITIES_LENGTH_MAX, REGISTRIES_MAX, REGISTRY } from './schemas/git.ts'

/** Where Docker keeps certificates, in a directory for each registry. */
export const CERTS_DIRECTORY = '/etc/docker/certs.d'
/** The maximum size of a certificate file. Debian's bundle of all public CAs is about 220 kB. */
export const CERTIFICATE_BYTES_MAX = 1_048_576

const DOCKER_HUB = 'docker.io'
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
/** The name under which the guest gets the CAs of NODE_EXTRA_CA_CERTS. */
const EXTRA_NAME = 'node-extra-ca-certs.crt'

interface Options {
  readonly plainHttp?: boolean
  readonly insecureRegistry?: readonly string[]
}
type Certificates = Record<string, string>

export interface CertificateSearch {
  /** A directory with the layout of {@link CERTS_DIRECTORY}. @default none */
  readonly directory?: string
  /** A file of CAs for all registries, as named by NODE_EXTRA_CA_CERTS. */
  readonly extraFile?: string | undefined
  /** Reports settings that have no effect. They are not errors: the pull may not need them. */
  readonly warn: (line: string) => void
}

/**
 * Returns the TLS settings of the project's registries.
 * @param hosts - the registries that the project pulls from
 * @throws {UsageError} if the options allow plain HTTP for no single registry, or for Docker Hub
 */
export async function findRegistrySettings(
  hosts: readonly string[],
  options: Options,
  search: CertificateSearch,
): Promise<RegistrySettings[]> {
  const own = hosts.filter((host) => host !== DOCKER_HUB)
  const plain = choosePlainHttp(own, options)
  for (const host of plain.filter((one) => !own.includes(one))) {
    const used = own.length > 0 ? `; its images come from ${own.join(', ')}` : ''
    search.warn(`--insecure-registry ${host} matches no image of the project${used}`)
  }
  const all = [...new Set([...own, ...plain])]
  const extra = all.length > 0 ? await readExtraAuthorities(search) : {}
  const found: RegistrySettings[] = []
  for (const registry of all) {
    const certificates = { ...extra, ...(await readCertsDirectory(registry, search)) }
    const isPlainHttp = plain.includes(registry)
    const settings = {
      ...((isPlainHttp || options.plainHttp === false) && { isPlainHttp }),
      ...(Object.keys(certificates).length > 0 && { certificates }),
    }
    if (Object.keys(settings).length > 0) found.push({ registry, ...settings })
  }
  return found
}

function choosePlainHttp(
  own: readonly string[],
  { plainHttp, insecureRegistry = [] }: Options,
): readonly string[] {
  if (insecureRegistry.length > 0) return insecureRegistry.map(parseInsecureRegistry)
  if (!plainHttp) return []
  if (own.length === 1) return own
  throw new UsageError(
    own.length === 0
      ? '--plain-http: the project pulls from no registry but Docker Hub, which always uses TLS'
      : toDo(
          `--plain-http: the project pulls from ${own.join(' and ')}`,
          'name the one without TLS, with --insecure-registry HOST',
        ),
  )
}

function parseInsecureRegistry(host: string): string {
  const registry = host.includes('/') ? undefined : referenceOf(`${host}/image`)?.registry
  if (registry !== undefined && registry !== DOCKER_HUB) return registry
  throw new UsageError(
    '--insecure-registry must be HOST[:PORT] as in the names of its images, and not Docker Hub',
  )
}

/** Reads the certificates of the extra CA file, except the public CAs, which the guest has. */
export async function readExtraAuthorities({
  extraFile,
  warn,
}: CertificateSearch): Promise<Certificates> {
  if (!extraFile) return {}
  try {
    const known = new Set(rootCertificates.map(fingerprintOf))
    const all = (await readPem(extraFile)).match(CERTIFICATE) ?? []
    if (all.length === 0) throw new Error(`${extraFile} has no certificate in PEM format`)
    const unknown = all.filter((pem) => !known.has(fingerprintOf(pem)))
    return unknown.length > 0 ? { [EXTRA_NAME]: unknown.join('\n') } : {}
  } catch (error) {
    warn(`NODE_EXTRA_CA_CERTS is left out: ${(error as Error).message}`)
    return {}
  }
}

/**
 * Reads the CAs of all registries in the directory, for a project whose images are not known here.
 * It leaves out client certificates, because a followed project keeps the result unencrypted.
 */
export async function readRegistryAuthorities(
  search: Required<Pick<CertificateSearch, 'directory' | 'warn'>>,
): Promise<[registry: string, authorities: string][]> {
  const { directory, warn } = search
  const found: [string, string][] = []
  const registries = await namesIn(directory, warn)
  for (const registry of registries.filter((name) => REGISTRY.test(name))) {
    const leftOut = (why: string): void => warn(`${join(directory, registry)}: ${why}`)
    const files = Object.entries(await readCertsDirectory(registry, search))
    if (files.some(([name]) => name.endsWith('.cert'))) leftOut('--git sends no client certificate')
    const texts = files.flatMap(
      ([name, pem]) => (name.endsWith('.crt') && pem.match(CERTIFICATE)) || [],
    )
    const text = texts.join('\n')
    if (text === '') continue
    if (text.length > AUTHORITIES_LENGTH_MAX)
      leftOut(`--git sends no CAs of over ${AUTHORITIES_LENGTH_MAX} bytes`)
    else if (found.length === REGISTRIES_MAX)
      leftOut(`--git sends the CAs of only ${REGISTRIES_MAX} registries`)
    else found.push([registry, text])
  }
  return found
}

async function namesIn(path: string, warn: CertificateSearch['warn']): Promise<string[]> {
  const names = await readdir(path).catch((error: unknown) => {
    if (codeOf(error) !== 'ENOENT') warn(`${path} is left out: ${(error as Error).message}`)
    return []
  })
  return names.toSorted()
}

function fingerprintOf(pem: string): string {
  try {
    return new X509Certificate(pem).fingerprint256
  } catch (cause) {
    throw new Error('a certificate in it is damaged', { cause })
  }
}

async function readCertsDirectory(
  registry: string,
  { directory, warn }: CertificateSearch,
): Promise<Certificates> {
  if (directory === undefined) return {}
  const path = join(directory, registry)
  const names = await namesIn(path, warn)
  const certificates: Certificates = {}
  for (const name of names.filter((one) => /\.(?:crt|cert)$/.test(one))) {
    // The engine rejects a client certificate without its key, so send both or neither.
    const files = name.endsWith('.crt') ? [name] : [name, name.replace(/cert$/, 'key')]
    try {
      const read = files.map(async (file) => [file, await readPem(join(path, file))] as const)
      Object.assign(certificates, Object.fromEntries(await Promise.all(read)))
    } catch (error) {
      warn(`${join(path, name)} is left out: ${(error as Error).message}`)
    }
  }
  return certificates
}

async function readPem(file: string): Promise<string> {
  return String(await readBounded({ file, what: 'a certificate', bytesMax: CERTIFICATE_BYTES_MAX }))
}
