/**
 * Fills in what templates leave to the installer: passwords and addresses. `SERVICE_*` variables
 * come from Coolify's templates, `APP_*` and `DEVICE_*` from Umbrel's and Runtipi's.
 */
import { HOST_VARIABLE, type WantedPassword } from '../project-source.ts'
import { entriesAt, type Finding, type Outline, remarksOn } from './outline.ts'
import { SecretOwners } from './own-secrets.ts'
import { GENERATED, isGeneratedByName, isPasswordName, remedyForUnset } from './secret-names.ts'
import { assignmentsIn, type Setting, settingsIn, usesIn } from './variables.ts'

export interface FilledTemplate {
  /**
   * Variables for Compose. Values that only the guest knows are placeholders: see
   * {@link withVariables}.
   */
  readonly values: Readonly<Record<string, string>>
  readonly passwords: readonly WantedPassword[]
  /** As in `ProjectSource`. */
  readonly outsidePasswords: readonly string[]
  /** An additional Compose file to merge. */
  readonly additions: object
}

const ADDRESS = /^SERVICE_(URL|FQDN)_(\w+?)(?:_(\d{2,5}))?$/
const HOST_NAMES = [HOST_VARIABLE, 'APP_DOMAIN', 'DEVICE_DOMAIN_NAME', 'DEVICE_HOSTNAME']
const HTTP_PORT = 80
/** The first port to try if another service already publishes the requested one. */
const SPARE_PORT_FIRST = 8_080

const markOf = (name: string): string => `mycelium-made-${name}-end`

/** Turns the placeholders in Compose's output back into variables. */
export function withVariables(text: string): string {
  return text.replaceAll(/mycelium-made-(\w+)-end/g, (_, name: string) => `\${${name}}`)
}

/**
 * Assigns values to the template variables that are not set.
 *
 * @param text - the first file, whose comment `# port: 3000` names the port of its address
 */
export function fillTemplate(
  { outline, text }: { readonly outline: Outline; readonly text: string },
  environment: Readonly<Record<string, string>>,
  findings: Finding[],
): FilledTemplate {
  // If a container already gets a value under this name, a second value would lock it out.
  const elsewhere = [
    ...assignmentsIn(outline, 'env_file'),
    ...settingsIn(outline).map(({ name, value = '' }) => [name, value] as const),
  ].filter(([name, value]) => value !== '' && !/\$\{|^\$/.test(value) && isPasswordName(name))
  const given = new Map([
    ...elsewhere,
    ...assignmentsIn(outline, '.env'),
    ...Object.entries(environment),
  ])
  const declared = settingsIn(outline).filter(({ value }) => !value || value.startsWith('/'))
  const uses = [
    ...usesIn(outline).filter(({ isAccident }) => !isAccident),
    ...declared.filter(({ name }) => isCoolifys(name)).map((one) => ({ ...one, form: 'plain' })),
  ]
  const port = Number(/^# port: *(\d{1,5})\b/m.exec(text)?.[1] ?? HTTP_PORT)
  const proxiedPorts = proxiedPortsOf(declared, port, findings)
  const values = new Map<string, string>()
  const passwords: WantedPassword[] = []
  const outsidePasswords: string[] = []
  const owners = new SecretOwners(outline, given)
  // A placeholder would count as a value where the variable has a default or is required.
  const isTested = new Set(uses.flatMap(({ name, form }) => (form === 'plain' ? [] : name)))
  const judged = new Set<string>()
  for (const use of uses) {
    const { name, form } = use
    const isOpen = !given.has(name) || (given.get(name) === '' && form === 'needed')
    if (!isOpen || judged.has(name) || (form === 'default' && name !== HOST_VARIABLE)) continue
    const place = addressFor(name, proxiedPorts)
    const password = owners.passwordFor(name)
    judged.add(name)
    if (place !== undefined) {
      values.set(name, place)
      const shown = place.replace(markOf(HOST_VARIABLE), "<the project's address>")
      if (name !== HOST_VARIABLE)
        remarksOn(use, findings).warn(`${name} is not set, and becomes ${shown}`)
    } else if (password) {
      values.set(name, markOf(name))
      passwords.push(password)
    } else if (isGeneratedByName(name) && !isTested.has(name)) {
      values.set(name, markOf(name))
      outsidePasswords.push(name)
      remarksOn(use, findings).warn(
        `${name} is not set, and stays empty unless the project has a value. ` +
          `To do: ${remedyForUnset(name)}`,
      )
    }
  }
  const services: Record<string, { ports: string[] }> = {}
  for (const { service, published, target } of proxiedPorts) {
    services[service] = {
      ports: [...new Set(services[service]?.ports).add(`${published}:${target}`)],
    }
  }
  const volumes = uses.some(({ name }) => isCoolifys(name)) ? volumesNamedIn(outline) : {}
  const additions = { services, volumes }
  return { values: Object.fromEntries(values), passwords, outsidePasswords, additions }
}

const isCoolifys = (name: string): boolean => GENERATED.test(name) || ADDRESS.test(name)

/** A port that the template platform's reverse proxy would route to. */
interface ProxiedPort {
  readonly id: string
  readonly service: string
  readonly target: number
  readonly published: number
  readonly path: string
}

function proxiedPortsOf(
  declared: readonly Setting[],
  port: number,
  findings: Finding[],
): ProxiedPort[] {
  const proxiedPorts: ProxiedPort[] = []
  const wishes = declared.flatMap((setting) => {
    const [, , id, digits] = ADDRESS.exec(setting.name) ?? []
    return id === undefined ? [] : { ...setting, id, digits }
  })
  for (const wish of wishes) {
    const { id, digits, service, name, value: path = '' } = wish
    if (!digits && wishes.some((one) => one.id === id && one.digits)) continue
    const target = Number(digits ?? port)
    const same = proxiedPorts.find((one) => one.service === service && one.target === target)
    let published = same?.published ?? target
    while (!same && proxiedPorts.some((one) => one.published === published)) {
      published = Math.max(published + 1, SPARE_PORT_FIRST)
    }
    proxiedPorts.push({ id, service, target, published, path })
    if (!same)
      remarksOn(wish, findings).warn(`${name} publishes ${published}:${target}, without HTTPS`)
  }
  return proxiedPorts
}

function addressFor(name: string, proxiedPorts: readonly ProxiedPort[]): string | undefined {
  const host = markOf(HOST_VARIABLE)
  if (HOST_NAMES.includes(name)) return host
  if (name === 'APP_DATA_DIR') return './'
  const [, kind, id, digits] = ADDRESS.exec(name) ?? []
  if (kind === undefined) return undefined
  const { published = HTTP_PORT, path = '' } =
    proxiedPorts.find((one) => one.id === id && (!digits || one.target === Number(digits))) ?? {}
  const authority = published === HTTP_PORT ? host : `${host}:${published}`
  return kind === 'URL' ? `http://${authority}${path}` : authority
}

/** Declares the named volumes that services use, which Coolify's templates omit. */
function volumesNamedIn(outline: Outline): object {
  const names = entriesAt(outline, 'services.*.volumes.*', 'services.*.volumes.*.source').flatMap(
    ({ value = '' }) => /^(\w[\w.-]*)(?::|$)/.exec(value)?.[1] ?? [],
  )
  return Object.fromEntries(names.map((name) => [name, {}]))
}
