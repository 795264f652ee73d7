/**
 * Umbrel apps name their web port in a service `app_proxy` and in `umbrel-app.yml`, and set
 * variables in `exports.sh`. No script of an app is run.
 */
import { advise } from '@mycelium/interface/errors'
import type { ComposeModel, ComposeService } from '../../model/project-source.ts'
import { withAliases } from '../../model/networks.ts'
import { entriesAt, valueAt } from '../../model/outline.ts'
import { HOST_MARK } from '../../model/placeholders.ts'
import { usesIn } from '../../model/variables.ts'
import { closedServicesOf, type WebPort } from '../../model/web-ports.ts'
import { type Dialect, renderTemplates, type Template } from './dialect.ts'

const PROXY = 'app_proxy'
const MANIFEST = 'umbrel-app.yml'
const OWNER = { uid: 1_000, gid: 1_000 }
const ROOT = '/home/umbrel/umbrel'
/** The network in which apps choose fixed addresses. */
const NETWORK_IP = '10.21.0.0'

export function readUmbrel(template: Template): Dialect | undefined {
  const { outline, variables, readText, list, on } = template
  const manifest = readText(MANIFEST)
  const has = (...paths: string[]): boolean => entriesAt(outline, ...paths).length > 0
  const hasProxy =
    has(`services.${PROXY}`) && !has(`services.${PROXY}.image`, `services.${PROXY}.build`)
  if (manifest === undefined && !hasProxy) return undefined
  const fieldOf = (key: string): string | undefined =>
    new RegExp(`^${key}: *["']?([\\w.-]+)`, 'm').exec(manifest ?? '')?.[1]
  const [id, port] = [fieldOf('id'), Number(fieldOf('port')) || undefined]
  variables.set({
    ...(id && { APP_ID: id, EXPORTS_APP_ID: id, APP_VERSION: fieldOf('version') ?? '' }),
    ...(port && { APP_PROXY_PORT: `${port}` }),
    ...{ APP_DOMAIN: HOST_MARK, DEVICE_DOMAIN_NAME: HOST_MARK, DEVICE_HOSTNAME: HOST_MARK },
    ...{ APP_DATA_DIR: './', EXPORTS_APP_DIR: '.', EXPORTS_APP_DATA_DIR: './data', NETWORK_IP },
    ...{ UMBREL_ROOT: ROOT, TOR_DATA_DIR: `${ROOT}/tor/data` },
    APP_HIDDEN_SERVICE: 'not-enabled.onion',
  })
  variables.generate({ name: 'APP_PASSWORD', form: 'alphanumeric', length: 32 })
  variables.generate({ name: 'APP_SEED', form: 'hex', length: 64 })
  readExports(template)
  checkDependencies(template, manifest ?? '')
  if (list('hooks').length > 0)
    on({ file: 'hooks' }).warn('these scripts are not run, so what they prepare is missing')
  const network = { ipam: { config: [{ subnet: `${NETWORK_IP}/16` }] } }
  return {
    additions: {
      // Compose rejects a service without an image.
      services: hasProxy ? { [PROXY]: { image: PROXY } } : {},
      ...(has('services.*.networks.default.ipv4_address') && { networks: { default: network } }),
    },
    files: renderTemplates(template, '.', (text) => variables.expand(text)),
    newFolder: { mode: 0o755, ...OWNER },
    webPorts: (model) =>
      hasProxy ? proxiedPortOf(template, model, port) : hostPortOf(model, port),
    adapt({ services, ...model }) {
      const kept = Object.entries(services).filter(([name]) => !hasProxy || name !== PROXY)
      const rest = { ...model, services: Object.fromEntries(kept) }
      return id ? withAliases(rest, (service) => [`${id}_${service}_1`]) : rest
    },
    // A database refuses to start in a directory that has a `.gitkeep`.
    install: (files) =>
      files.filter(({ path }) => !path.endsWith('/.gitkeep')).map((one) => ({ ...one, ...OWNER })),
  }
}

/** Takes the unconditional assignments of plain texts and of secrets. */
function readExports({ readText, variables }: Template): void {
  const assignments = (readText('exports.sh') ?? '').matchAll(/^(?:export +)?([A-Z_]\w*)=(.*)$/gm)
  for (const [, name = '', rest = ''] of assignments) {
    const [, single, double, bare] =
      /^(?:'([^']*)'|"([^"]*)"|([^\s"']*))(?:\s+#.*|\s*)$/.exec(rest) ?? []
    const text = double ?? bare
    if (/^"?\$\(derive_entropy /.test(rest)) {
      const length = Math.min(64, Number(/\bhead -c ?(\d+)/.exec(rest)?.[1]) || 64)
      variables.generate({ name, form: 'hex', length })
    } else if (single !== undefined) variables.set({ [name]: single })
    else if (text !== undefined && !/[`(\\]|\$\{\w+[^\w}:]/.test(text))
      variables.set({ [name]: variables.expand(text) })
  }
}

/** Refuses an app that needs the address, the files or the credentials of another app. */
function checkDependencies({ outline, variables, on }: Template, manifest: string): void {
  const [, items = ''] = /^dependencies:(.*(?:\n[ \t]*-.*)*)/m.exec(manifest) ?? []
  const apps = items.replaceAll(/#.*/g, '').match(/\w[\w-]*/g) ?? []
  if (apps.length === 0) return
  const prefixes = apps.map((app) => `APP_${app.toUpperCase().replaceAll('-', '_')}_`)
  const missing = usesIn(outline).filter(
    ({ name, form }) =>
      form !== 'default' &&
      variables.get(name) === undefined &&
      prefixes.some((prefix) => name.startsWith(prefix)),
  )
  const needs = `the app needs Umbrel's ${apps.join(' and ')}, which this project does not include`
  const names = [...new Set(missing.map(({ name }) => name))].join(', ')
  const sharing = names.includes('_DATA_DIR')
    ? '. For a _DATA_DIR, export that directory by NFS or SMB, and give --share PATH=NAME'
    : ''
  if (missing[0])
    on(missing[0]).refuse(advise(needs, `run that elsewhere, and set ${names} in .env${sharing}`))
  else on({ file: MANIFEST }).warn(needs)
}

function proxiedPortOf(
  { outline, file, on }: Template,
  { services }: ComposeModel,
  port: number | undefined,
): WebPort[] {
  const { APP_HOST: host, APP_PORT, PROXY_AUTH_ADD } = services[PROXY]?.environment ?? {}
  const remarks = on(entriesAt(outline, `services.${PROXY}`)[0] ?? { file })
  const isCalled = ([name, service]: readonly [string, ComposeService]): boolean =>
    ['container_name', 'hostname', 'networks.default.ipv4_address']
      .map((key) => valueAt(service, key))
      .includes(host) || host === name
  const others = Object.entries(services).filter(([name]) => name !== PROXY)
  const [service] =
    (host ? others.find(isCalled) : undefined) ??
    others.find(([name]) => host?.replace(/^[^_]*_/, '') === `${name}_1`) ??
    []
  const target = Number(APP_PORT)
  if (service === undefined || !(target > 0)) {
    remarks.warn(`${PROXY} is left out, and its APP_HOST and APP_PORT name no port of a service`)
    return []
  }
  if (PROXY_AUTH_ADD !== 'false' && !closedServicesOf(outline).has(service)) {
    remarks.warn(
      `Umbrel's login does not protect ${service} here, so anyone on the LAN can use it ` +
        `unless it has a login of its own. To keep it closed, give it ports: []`,
    )
  }
  return [{ service, target, published: port ?? target, origin: PROXY }]
}

function hostPortOf({ services }: ComposeModel, port: number | undefined): WebPort[] {
  const service = Object.keys(services).find((name) => services[name]?.['network_mode'] === 'host')
  const isListed = Object.values(services).some(({ ports }) =>
    ports?.some(({ published }) => published === `${port}`),
  )
  return service && port && !isListed ? [{ service, target: port, origin: MANIFEST }] : []
}
