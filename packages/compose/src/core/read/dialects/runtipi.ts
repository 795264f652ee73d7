/** Runtipi apps have their port and their settings in `config.json`, and join a shared network. */
import { advise } from '@mycelium/interface/errors'
import type { ComposeModel } from '../../model/project-source.ts'
import { mapValues } from '../../model/move-paths.ts'
import { entriesAt, partsAt, valueAt } from '../../model/outline.ts'
import { authorityOf, HOST_MARK } from '../../model/placeholders.ts'
import type { WebPort } from '../../model/web-ports.ts'
import { type Dialect, renderTemplates, type Template } from './dialect.ts'

const NETWORK = 'tipi_main_network'
const CONFIG = 'config.json'
/** Runtipi opens an app's data to all users, since its services run as any of them. */
const OPEN_MODE = 0o777

export function readRuntipi(template: Template): Dialect | undefined {
  const { outline, text, variables } = template
  if (!/\btipi_main_network\b|\bx-runtipi:|\bruntipi\.managed\b/.test(text)) return undefined
  const config = configOf(template)
  const main = mainPortOf(template)
  const inPorts = /\$\{?APP_PORT\}?:(\d+)/.exec(text)?.[1]
  const wanted = variables.get('APP_PORT') ?? valueAt(config, 'port') ?? main?.target ?? inPorts
  const port = Number(wanted) || undefined
  const domain = port ? authorityOf(port) : HOST_MARK
  const id = valueAt(config, 'id')
  variables.set({
    ...(port && { APP_PORT: `${port}` }),
    ...(typeof id === 'string' && { APP_ID: id }),
    ...{ APP_DOMAIN: domain, APP_LOCAL_DOMAIN: domain, APP_PROTOCOL: 'http', APP_EXPOSED: 'false' },
    ...{ APP_HOST: HOST_MARK, INTERNAL_IP: HOST_MARK, LOCAL_DOMAIN: 'tipi.local', DNS_IP: '' },
    ...{ APP_DATA_DIR: './', ROOT_FOLDER_HOST: '/opt/runtipi', TZ: 'UTC' },
  })
  for (const field of [valueAt(config, 'form_fields') ?? []].flat()) fillField(template, field)
  const render = (content: string): string =>
    content.replaceAll(/\{\{(\w+)\}\}/g, (whole, name: string) =>
      variables.counted(variables.get(name) ?? whole),
    )
  const isJoined = outline.some(({ path, value }) => path.includes(NETWORK) || value === NETWORK)
  const onHost = ({ services }: ComposeModel): WebPort[] => {
    const service = Object.keys(services).find((one) => services[one]?.['network_mode'] === 'host')
    const isShown = port && valueAt(config, 'no_gui') !== true && inPorts === undefined
    return service && isShown ? [{ service, target: port, origin: CONFIG }] : []
  }
  return {
    additions: isJoined ? { networks: { [NETWORK]: {} } } : {},
    files: renderTemplates(template, 'data', render),
    newFolder: { mode: OPEN_MODE, uid: 0, gid: 0 },
    webPorts: (model) => (main ? [{ ...main, published: port ?? main.target }] : onHost(model)),
    adapt: withoutEmptyDns,
    install: (files) =>
      files.map((file) => (file.kind === 'folder' ? { ...file, mode: OPEN_MODE } : file)),
  }
}

function configOf({ readText, on }: Template): unknown {
  try {
    return JSON.parse(readText(CONFIG) ?? '{}')
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    on({ file: CONFIG }).refuse(advise('this is not valid JSON', 'copy it from the store again'))
    return {}
  }
}

/** Returns the port of the main service in the newer format, which has no `ports` for it. */
function mainPortOf({ outline, variables }: Template): WebPort | undefined {
  const names = entriesAt(outline, 'services.*').map(({ path }) => path[1] ?? '')
  return partsAt(outline, 'services.*').flatMap((part, index) => {
    const valueOf = (key: string): string => entriesAt(part, `x-runtipi.${key}`)[0]?.value ?? ''
    const target = Number(variables.expand(valueOf('internal_port')))
    const isMain = valueOf('is_main') === 'true' && target > 0
    return isMain ? { service: names[index] ?? '', target, origin: 'x-runtipi' } : []
  })[0]
}

/** Fills in a field of the form that Runtipi shows before it installs an app. */
function fillField({ variables }: Template, field: unknown): void {
  const [name, type, initial] = ['env_variable', 'type', 'default'].map((key) =>
    valueAt(field, key),
  )
  if (typeof name !== 'string' || !/^[A-Za-z_]\w*$/.test(name)) return
  if (type === 'random') {
    const form = valueAt(field, 'encoding') === 'base64' ? 'base64' : 'hex'
    variables.generate({ name, form, length: Number(valueAt(field, 'min')) || 32 })
  } else if (type === 'password' && initial) {
    // Everybody knows the default.
    variables.generate({ name, form: 'alphanumeric', length: 32 })
  } else if (['string', 'number', 'boolean'].includes(typeof initial)) {
    variables.set({ [name]: String(initial) })
  }
}

/** Without a `DNS_IP`, services use the guest's resolver. */
function withoutEmptyDns(model: ComposeModel): ComposeModel {
  const services = mapValues(model.services, ({ dns, ...service }) => {
    const servers = [dns].flat().filter(Boolean)
    return { ...service, ...(servers.length > 0 && { dns: servers }) }
  })
  return { ...model, services }
}
