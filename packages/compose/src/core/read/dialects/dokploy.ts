/** Dokploy's templates have their variables, files and domains in `template.toml`. */
import { advise } from '@mycelium/interface/errors'
import { entriesAt, valueAt } from '../../model/outline.ts'
import { authorityOf, HOST_MARK } from '../../model/placeholders.ts'
import { isGeneratedByName } from '../../model/secret-names.ts'
import { parseToml } from '../toml.ts'
import { usesIn } from '../../model/variables.ts'
import { HTTP_PORT, PortPicker, type WebPort } from '../../model/web-ports.ts'
import type { Dialect, Template } from './dialect.ts'
import { DokployValues, DOMAIN_MARK, UNKNOWN_MARK } from './dokploy-values.ts'

const FILE = 'template.toml'
const NETWORK = 'dokploy-network'
/** Passes the template's variables to the services that read `.env`, where Dokploy writes them. */
const ENV_FILE = '.mycelium-template.env'

type Pair = readonly [name: string, value: string]

export function readDokploy(template: Template): Dialect | undefined {
  const { outline, variables, readText, on } = template
  const text = readText(FILE) ?? ''
  if (!/^\s*(?:\[variables\]|\[\[?config\.(?:domains|env|mounts)\])/m.test(text)) return undefined
  const toml = parseToml(text)
  if ('faultLine' in toml) {
    on({ file: FILE, line: toml.faultLine }).refuse('this is not valid TOML')
    return {}
  }
  const listAt = (path: string): unknown[] => [valueAt(toml.table, path) ?? []].flat()
  const environment = listAt('config.env').flatMap(pairsOf)
  const definitions = new Map(listAt('variables').flatMap(pairsOf))
  const values = new DokployValues({ definitions, environment }, variables)
  const settings = environment.map(([name, value]): Pair => [
    name,
    variables.get(name) ?? values.expand(value, name),
  ])
  const mounts = listAt('config.mounts').flatMap((mount): Pair[] => {
    const [path, content] = [textAt(mount, 'filePath'), textAt(mount, 'content')]
    const owner = `DOKPLOY_${path.toUpperCase()}`
    return path ? [[values.expand(path, owner), values.expand(content, owner)]] : []
  })
  const domains = listAt('config.domains').flatMap((domain) => {
    const [service, host] = [textAt(domain, 'serviceName'), textAt(domain, 'host')]
    const target = Number(textAt(domain, 'port'))
    return target > 0 ? { service, target, host: values.expand(host, 'HOST'), origin: FILE } : []
  })
  const { ports, withAddresses } = route(template, domains, [...settings, ...mounts])
  const isExample = examplePasswordsOf(template, [...settings, ...mounts])
  for (const [name, value] of settings.filter((setting) => !isExample(setting)))
    variables.set({ [name]: asInEnvFile(template, withAddresses(value)) })
  const unknown = [...settings, ...mounts].filter(([, value]) => value.includes(UNKNOWN_MARK))
  if (unknown.length > 0) {
    on({ file: FILE }).refuse(
      advise(
        'signed tokens and timestamps are not generated',
        'write their values, and the ' +
          `secret that signs them, into ${FILE} for ${unknown.map(([name]) => name).join(', ')}`,
      ),
    )
  }
  const readers = entriesAt(
    outline,
    'services.*.env_file',
    'services.*.env_file.*',
    'services.*.env_file.*.path',
  )
    .filter(({ value }) => value === '.env' || value === './.env')
    .map(({ path }) => [path[1] ?? '', { env_file: [ENV_FILE] }] as const)
  const isJoined = outline.some(({ path, value }) => path.includes(NETWORK) || value === NETWORK)
  return {
    additions: {
      services: Object.fromEntries(readers),
      ...(isJoined && { networks: { [NETWORK]: {} } }),
    },
    // A name without a value takes that of the variable.
    envFiles: { '.env': '', [ENV_FILE]: settings.map(([name]) => `${name}\n`).join('') },
    files: mounts.map(([path, text]) => ({ path: `../files/${path}`, text: withAddresses(text) })),
    sibling: { path: '../files', inProject: '.dokploy-files' },
    webPorts: () => ports,
  }
}

function textAt(table: unknown, key: string): string {
  const value = valueAt(table, key)
  return typeof value === 'string' ? value : ''
}

/** Reads assignments, which are a table or a text `NAME=VALUE`. */
function pairsOf(item: unknown): Pair[] {
  const pairs = typeof item === 'string' ? [item.split(/=(.*)/s)] : Object.entries(item as object)
  return pairs.flatMap(([name = '', value]): Pair[] =>
    typeof value === 'string' && /^[\w.-]+$/.test(name.trim()) ? [[name.trim(), value]] : [],
  )
}

/**
 * Finds the fixed passwords that nothing else repeats. They are treated like any unset password,
 * because everybody knows them, and because the project may already have generated others.
 */
function examplePasswordsOf(
  { outline, text }: Template,
  texts: readonly Pair[],
): (setting: Pair) => boolean {
  const used = new Set(
    usesIn(outline).flatMap(({ name, form }) => (form === 'default' ? [] : name)),
  )
  const all = [text, ...texts.map(([, value]) => value)].join('\n')
  return ([name, value]) =>
    used.has(name) &&
    isGeneratedByName(name) &&
    !/^$|\$|mycelium-/.test(value) &&
    all.indexOf(value) === all.lastIndexOf(value)
}

/** Dokploy writes values into `.env` as they are, where Compose removes quotes and expands them. */
function asInEnvFile({ variables }: Template, value: string): string {
  const [, single, double = value] = /^(?:'([^']*)'|"([^"]*)")$/.exec(value.trim()) ?? []
  return single ?? variables.expand(double)
}

/**
 * Gives each domain a port of the project's address. The first domain that the template uses gets
 * port 80, because a host name often has no room for a port.
 */
function route(
  { outline }: Template,
  domains: readonly (WebPort & { readonly host: string })[],
  texts: readonly Pair[],
): { readonly ports: WebPort[]; readonly withAddresses: (text: string) => string } {
  const picker = new PortPicker(outline)
  const isGenerated = (host: string): boolean => host.search(DOMAIN_MARK) >= 0
  const first = domains.find(
    ({ host }) => isGenerated(host) && texts.some(([, text]) => text.includes(host)),
  )
  const hasHttp = first && picker.take(first.service, first.target, HTTP_PORT)
  const ports = domains.map((one) => ({
    ...one,
    published: hasHttp && one === first ? HTTP_PORT : picker.pick(one.service, one.target),
  }))
  // Replace `api.DOMAIN` before `DOMAIN`.
  const named = ports
    .filter(({ host }) => isGenerated(host))
    .sort((one, other) => other.host.length - one.host.length)
  const withAddresses = (text: string): string =>
    named
      .reduce(
        (rest, { host, published }) =>
          rest.replaceAll(`${host}:`, `${HOST_MARK}:`).replaceAll(host, authorityOf(published)),
        text,
      )
      .replaceAll(DOMAIN_MARK, HOST_MARK)
  return { ports, withAddresses }
}
