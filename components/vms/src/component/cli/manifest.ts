/** Converts a manifest into the input of `vm.create`, with warnings about unsupported settings. */
import { UsageError } from '@mycelium/component'
import { numberOf, switchOf, unquoted } from '@mycelium/component/core'
import { toDo } from '@mycelium/interface/errors'
import * as z from 'zod'
import { vmName } from '@mycelium/lan'
import { VM_COMMANDS } from '../commands.ts'
import { DISK_MEBIBYTES_MAX, SURVIVALS, vmPacing } from '../../schemas/vm-schemas.ts'
import { imageName } from '../images/commands.ts'
import { cleanCloudFields, type CloudFields } from '../own-loader/cloud-init.ts'
import { cloudFields, DISK_BUSES, NETWORK_MODELS } from '../../schemas/own-loader.ts'
import { parseMaxDelay } from './max-delay-option.ts'

const newVm = VM_COMMANDS['vm.create'].input
type NewVm = z.output<typeof newVm>

export interface Deployment {
  /** The input for `vm.create`. */
  readonly vm: NewVm
  /** One line for each requested setting that cannot be met. */
  readonly warnings: readonly string[]
  /** The name of the file with its user data, if the manifest gives one. */
  readonly customization?: string
}

/** Values that replace those in the manifest. */
export interface DeploymentOverrides {
  readonly image?: string | undefined
  readonly memoryMebibytes?: number | undefined
  /** The content of the file that `customization` names. */
  readonly userData?: string | undefined
}

interface Field {
  readonly schema: z.ZodType
  /** If true, the value is taken as it stands, and no message quotes it. */
  readonly isSecret?: true
  /** What happens instead of the requested setting. It is absent if the setting is supported. */
  readonly instead?: string
  /** Returns true for the values that can be met after all. */
  readonly isMet?: (value: unknown, all: ReadonlyMap<string, unknown>) => boolean
}

/** Fields by their dotted path. */
type Fields = ReadonlyMap<string, Field>

interface ManifestForm {
  readonly fields: Fields
  readonly imagePath: string
  readonly memoryPath?: string
  /**
   * The path of the node count. `isWithActive` says whether that count includes the active host.
   */
  readonly standbysPath: string
  readonly isWithActive: boolean
  readonly note?: string
}

const UNITS: Readonly<Record<string, number>> = {
  '': 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
}
const QUANTITY = /^(\d{1,15}(?:\.\d{1,6})?)(|[kMGT]|[KMGT]i)$/

/** Converts a Kubernetes quantity to bytes. Returns NaN if it is invalid. */
export function bytesOfQuantity(quantity: unknown): number {
  const said = typeof quantity === 'number' ? `${quantity}` : quantity
  const [, digits = '', unit = ''] = (typeof said === 'string' && QUANTITY.exec(said)) || []
  return digits === '' ? NaN : Number(digits) * (UNITS[unit] ?? NaN)
}

const mebibytesOf = (quantity: unknown): number => Math.ceil(bytesOfQuantity(quantity) / 2 ** 20)

/** Converts a time as `--max-delay` takes it. Returns undefined if it is invalid. */
function maxDelayOf(time: unknown): number | undefined {
  try {
    return parseMaxDelay(String(time))
  } catch {
    return undefined
  }
}

const bytes = z
  .unknown()
  .refine((value) => bytesOfQuantity(value) > 0, 'must be a number of bytes, as 512Mi or 100Gi')
const buffer = z
  .unknown()
  .refine((value) => bytesOfQuantity(value) >= 2 ** 20, 'must be 1Mi or more, as 512Mi')
const memory = z.unknown().refine((value) => {
  const mebibytes = mebibytesOf(value)
  return mebibytes >= 64 && mebibytes <= 2 ** 20
}, 'must be 64Mi to 1Ti, as 8Gi')
const delay = z.unknown().refine((value) => maxDelayOf(value) !== undefined, 'must be 50ms to 60s')
const yesOrNo = z.boolean('must be true or false')
const text = z.string('must be a text').min(1, 'must not be empty').max(256, 'is too long')
const part = z.number('must be 0 to 1').min(0, 'must be 0 to 1').max(1, 'must be 0 to 1')
const whole = (min: number, max: number) => {
  const message = `must be a whole number from ${min} to ${max}`
  return z.int(message).min(min, message).max(max, message)
}
const oneOf = (...values: readonly string[]) =>
  z.enum(values, `must be ${values.length > 1 ? 'one of ' : ''}${values.join(', ')}`)

const is =
  (wanted: unknown) =>
  (value: unknown): boolean =>
    value === wanted

const atMost = (max: number) => (value: unknown) => Number(value) <= max

const VOLUME_LINKS =
  'spec.rhizomorphConnections: cannot be met here: a volume uses the links of its nodes'
/** The names of Windows 11, which needs a TPM and Secure Boot: `windows-11`, `corp/Win11:pro`. */
const WINDOWS_11 = /(?<![a-z])win(?:dows)?[-_. ]?11(?!\d)/i
const CPUS_MAX = 255
const LINKS_MAX = 16
/** The strategies of `@mycelium/rhizomorph` by their names here. The first is its default. */
const STRATEGIES: ReadonlyMap<unknown, string | undefined> = new Map([
  ['adaptive-bandwidth', undefined],
  ['latency-optimized', 'latency'],
  ['weighted-round-robin', 'weighted-round-robin'],
  ['least-connections', 'least-connections'],
  ['redundant', 'redundant'],
])

const ISOLATION = 'metadata.annotations.mycelium.network/isolation-level'
const CPUS = 'spec.vmSpec.cpuCores'
const CUSTOMIZATION = 'spec.vmSpec.osConfig.customization'
const CLOUD_INIT = 'spec.vmSpec.osConfig.cloudInit'
const SSH_KEYS = 'spec.vmSpec.osConfig.sshKeys'
const DISK_BUS = 'spec.vmSpec.diskBus'
const NETWORK_MODEL = 'spec.vmSpec.networkModel'
const LINKS = 'spec.rhizomorphConnections.targetCount'
const BALANCING = 'spec.rhizomorphConnections.loadBalancing'
const SELECTION = 'spec.backupStrategy.selectionCriteria'
const PINNING = 'spec.performanceConfig.cpuPinning'
const HUGE_PAGES = 'spec.performanceConfig.hugePages'
const SURVIVE = 'spec.survive'
const DISK = 'spec.vmSpec.diskSize'
const ENCRYPT = 'spec.vmSpec.diskEncryption'
const BUFFER = 'spec.distributedRAM.bufferSize'
const MAX_DELAY = 'spec.distributedRAM.maxDelay'
const BUFFER_BYTES_MAX = 2 ** 30
const THRESHOLD = 'spec.distributedRAM.throttleThreshold'
const CURVE = 'spec.distributedRAM.throttlingCurve'
const PAUSE = 'spec.distributedRAM.emergencyPauseEnabled'

const isolation: Field = {
  schema: z.unknown(),
  instead: 'a VM is dedicated or shared',
  isMet: (value) => value === 'dedicated' || value === 'shared',
}

const ENDOPHYTE_VM: ManifestForm = {
  imagePath: 'spec.vmSpec.osConfig.type',
  memoryPath: 'spec.vmSpec.memorySize',
  standbysPath: 'spec.backupStrategy.nodeCount',
  isWithActive: false,
  fields: new Map<string, Field>([
    ['metadata.name', { schema: vmName }],
    [ISOLATION, isolation],
    [
      CPUS,
      { schema: whole(1, 1_024), instead: `the most is ${CPUS_MAX}`, isMet: atMost(CPUS_MAX) },
    ],
    [DISK_BUS, { schema: oneOf(...DISK_BUSES) }],
    [NETWORK_MODEL, { schema: oneOf(...NETWORK_MODELS) }],
    ['spec.vmSpec.memorySize', { schema: memory }],
    [SURVIVE, { schema: oneOf(...SURVIVALS) }],
    [
      DISK,
      {
        schema: bytes,
        instead: 'the most is 4Ti, so the guest has the disk of its image',
        isMet: (value) => mebibytesOf(value) <= DISK_MEBIBYTES_MAX,
      },
    ],
    [ENCRYPT, { schema: yesOrNo }],
    ['spec.vmSpec.osConfig.type', { schema: text }],
    [CUSTOMIZATION, { schema: text }],
    [CLOUD_INIT, { schema: cloudFields().cloudInit, isSecret: true }],
    [SSH_KEYS, { schema: cloudFields().sshKeys, isSecret: true }],
    [
      BUFFER,
      {
        schema: buffer,
        instead: 'the buffer holds at most 1Gi',
        isMet: (value) => bytesOfQuantity(value) <= BUFFER_BYTES_MAX,
      },
    ],
    [MAX_DELAY, { schema: delay }],
    [THRESHOLD, { schema: part }],
    [
      CURVE,
      {
        schema: oneOf('linear', 'exponential', 'custom'),
        instead: 'it is linear or exponential',
        isMet: (value) => value !== 'custom',
      },
    ],
    [PAUSE, { schema: yesOrNo }],
    [
      LINKS,
      { schema: whole(1, 1_024), instead: `the most is ${LINKS_MAX}`, isMet: atMost(LINKS_MAX) },
    ],
    [
      BALANCING,
      {
        schema: text,
        instead: `it is one of ${[...STRATEGIES.keys()].join(', ')}`,
        isMet: (value) => STRATEGIES.has(value),
      },
    ],
    ['spec.backupStrategy.nodeCount', { schema: whole(0, 4) }],
    [SELECTION, { schema: oneOf('latency-optimized', 'trust', 'spread') }],
    [PINNING, { schema: yesOrNo }],
    [
      HUGE_PAGES,
      {
        schema: yesOrNo,
        instead: toDo('replication tracks writes in pages of 4 KiB', `set ${SURVIVE}: disk`),
        isMet: (value, all) => value === false || all.get(SURVIVE) === 'disk',
      },
    ],
    [
      'spec.performanceConfig.sriovNetworking',
      {
        schema: yesOrNo,
        instead: 'a standby cannot take over a physical card, nor can its output be held',
        isMet: is(false),
      },
    ],
  ]),
}

const ENDOPHYTE: ManifestForm = {
  note: 'v1 Endophyte is an early form of mycelium.network/v1 EndophyteVM, and read as that',
  imagePath: 'spec.image',
  standbysPath: 'spec.virtualComputer.dedicatedNodes',
  isWithActive: true,
  fields: new Map<string, Field>([
    ['metadata.name', { schema: vmName }],
    ['metadata.annotations.mycelium.network/service-type', { schema: oneOf('endophyte') }],
    [ISOLATION, { ...isolation, schema: oneOf('dedicated', 'shared', 'native') }],
    ['spec.virtualComputer.type', { schema: oneOf('full-virtualization') }],
    ['spec.virtualComputer.dedicatedNodes', { schema: whole(1, 5) }],
    ['spec.virtualComputer.memorySync', { schema: oneOf('continuous') }],
    ['spec.image', { schema: text }],
  ]),
}

/**
 * Interprets a parsed YAML manifest. Unknown and unsupported fields only cause warnings, so that
 * manifests with extra settings work unchanged.
 *
 * @throws {UsageError} a field is missing or invalid; the message begins with its path
 */
export function planDeployment(manifest: unknown, overrides: DeploymentOverrides = {}): Deployment {
  const { apiVersion, kind, ...rest } = mappingOf('the manifest', manifest)
  const form = formOf(apiVersion, kind)
  const { values, warnings } = readFields(form.fields, rest)
  if (!values.has('metadata.name')) throw new UsageError('metadata.name: is missing')
  const { note, imagePath, memoryPath = '', standbysPath, isWithActive } = form
  const memorySize = values.get(memoryPath)
  const nodes = values.get(standbysPath) as number | undefined
  const vm = newVm.parse({
    name: values.get('metadata.name'),
    image: overrides.image ?? imageOf(imagePath, values.get(imagePath)),
    memoryMebibytes: overrides.memoryMebibytes ?? (memorySize && mebibytesOf(memorySize)),
    backups: nodes && (isWithActive ? nodes - 1 : nodes),
    ...(WINDOWS_11.test(String(values.get(imagePath))) && { tpm: true, secureBoot: true }),
    ...pacingOf(values),
    ...survivalOf(values),
    ...cloudOf(values, overrides.userData),
    ...withoutUnset({
      cpus: Math.min(Number(values.get(CPUS) ?? 1), CPUS_MAX),
      maxDelayMs: maxDelayOf(values.get(MAX_DELAY)),
      diskBus: values.get(DISK_BUS),
      networkModel: values.get(NETWORK_MODEL),
      tuning: tuningOf(values),
    }),
  })
  const customization = values.get(CUSTOMIZATION) as string | undefined
  const unused = customization && whyNotCustomized(values, overrides)
  const isUnlinked = vm.survive === 'disk' && (values.has(LINKS) || values.has(BALANCING))
  const all = [note, ...warnings, unused, isUnlinked ? VOLUME_LINKS : undefined].filter(
    (line) => line !== undefined,
  )
  return { vm, warnings: all, ...(customization && { customization }) }
}

function whyNotCustomized(
  values: ReadonlyMap<string, unknown>,
  { userData }: DeploymentOverrides,
): string | undefined {
  const unmet = `${CUSTOMIZATION}: ${shown(values.get(CUSTOMIZATION))} cannot be met here`
  if (values.has(CLOUD_INIT)) return `${unmet}: cloudInit is used instead`
  if (userData !== undefined) return undefined
  return toDo(`${unmet}: no such file of user data is next to the manifest`, 'add it, or cloudInit')
}

function cloudOf(values: ReadonlyMap<string, unknown>, userData: string | undefined): CloudFields {
  const given = { cloudInit: values.get(CLOUD_INIT) ?? userData, sshKeys: values.get(SSH_KEYS) }
  try {
    return cleanCloudFields(given as CloudFields)
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause
    throw new UsageError(`spec.vmSpec.osConfig: ${cause.message}`, { cause })
  }
}

/** Returns the fields that are set and not false, or undefined if there is none. */
function withoutUnset(fields: object): object | undefined {
  const set = Object.entries(fields).filter(([, value]) => Boolean(value))
  return set.length > 0 ? Object.fromEntries(set) : undefined
}

function tuningOf(values: ReadonlyMap<string, unknown>): object | undefined {
  return withoutUnset({
    selection: values.get(SELECTION),
    isDedicated: values.get(ISOLATION) === 'dedicated',
    cpuPinning: values.get(PINNING),
    hugePages: values.get(SURVIVE) === 'disk' && values.get(HUGE_PAGES),
    ...(values.get(SURVIVE) !== 'disk' && {
      linkCount: Math.min(Number(values.get(LINKS) ?? 0), LINKS_MAX),
      linkStrategy: STRATEGIES.get(values.get(BALANCING)),
    }),
  })
}

function survivalOf(values: ReadonlyMap<string, unknown>): object {
  const [survive, size, encrypt] = [SURVIVE, DISK, ENCRYPT].map((path) => values.get(path))
  const diskMebibytes = size === undefined ? undefined : mebibytesOf(size)
  const isTooLarge = (diskMebibytes ?? 0) > DISK_MEBIBYTES_MAX
  if (survive !== 'disk') {
    if (encrypt === true) throw new UsageError(`${ENCRYPT}: needs ${SURVIVE}: disk`)
    return diskMebibytes === undefined || isTooLarge ? {} : { diskMebibytes }
  }
  if (isTooLarge) throw new UsageError(`${DISK}: must be at most 4Ti, got ${shown(size)}`)
  return { survive, diskMebibytes, encrypt }
}

/**
 * Returns only the pacing that the manifest sets. The defaults depend on the round trip to the
 * standbys.
 */
function pacingOf(values: ReadonlyMap<string, unknown>): Pick<z.input<typeof newVm>, 'pacing'> {
  const [size, threshold, curve, emergencyPause] = [BUFFER, THRESHOLD, CURVE, PAUSE].map((path) =>
    values.get(path),
  )
  const throttle = {
    ...(threshold !== undefined && { threshold }),
    ...(curve !== undefined && curve !== 'custom' && { curve: { type: curve } }),
  }
  const pacing = {
    ...(size !== undefined && {
      bufferBytes: Math.min(Math.ceil(bytesOfQuantity(size)), BUFFER_BYTES_MAX),
    }),
    ...(Object.keys(throttle).length > 0 && { throttle }),
    ...(emergencyPause !== undefined && { emergencyPause }),
  }
  return Object.keys(pacing).length > 0 ? { pacing: vmPacing.parse(pacing) } : {}
}

function formOf(apiVersion: unknown, kind: unknown): ManifestForm {
  if (apiVersion === 'mycelium.network/v1' && kind === 'EndophyteVM') return ENDOPHYTE_VM
  if (apiVersion === 'v1' && kind === 'Endophyte') return ENDOPHYTE
  const [given, wanted] = [`${shown(apiVersion)} ${shown(kind)}`, 'mycelium.network/v1 EndophyteVM']
  throw new UsageError(`apiVersion, kind: must be ${wanted}, got ${given}`)
}

function readFields(
  fields: Fields,
  manifest: object,
): { readonly values: ReadonlyMap<string, unknown>; readonly warnings: readonly string[] } {
  const values = new Map<string, unknown>()
  /** Warnings are decided last, because they may depend on later fields. */
  const doubts: { readonly line: string; readonly isMet?: () => boolean }[] = []
  const visit = (path: string, said: unknown): void => {
    const field = fields.get(path)
    const value = field === undefined || field.isSecret ? said : meantBy(said, field)
    if (value === null || value === undefined) return // a key without a value
    if (field !== undefined) {
      const { error } = field.schema.safeParse(value)
      const got = error && !field.isSecret ? `, got ${shown(value)}` : ''
      if (error) throw new UsageError(`${path}: ${error.issues[0]?.message}${got}`)
      values.set(path, value)
      const { instead, isMet } = field
      if (instead !== undefined) {
        const line = `${path}: ${shown(value)} cannot be met here: ${instead}`
        doubts.push({ line, isMet: () => isMet?.(value, values) === true })
      }
    } else if ([...fields.keys()].some((known) => known.startsWith(`${path}.`))) {
      for (const [key, inner] of Object.entries(mappingOf(path, value))) {
        visit(`${path}.${shown(key)}`, inner)
      }
    } else doubts.push({ line: `${path}: is not known, and ignored` })
  }
  for (const [key, value] of Object.entries(manifest)) visit(shown(key), value)
  return { values, warnings: doubts.flatMap(({ line, isMet }) => (isMet?.() ? [] : line)) }
}

/**
 * Coerces a string to the field's type. Templates quote numbers, and YAML 1.1 has `yes` and `off`.
 */
function meantBy(said: unknown, { schema }: Field): unknown {
  if (typeof said !== 'string') return said
  const bare = unquoted(said)
  const readings = [bare, numberOf(bare), switchOf(bare)]
  return readings.find((one) => schema.safeParse(one).success) ?? said
}

function mappingOf(path: string, value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value }
  throw new UsageError(`${path}: must be a mapping of keys to values`)
}

/** Derives the image name of an OS or container, such as `ubuntu-20-04` for `ubuntu-20.04`. */
function imageOf(path: string, wanted: unknown): string {
  const name = String(wanted ?? '')
    .replace(/^.*\//, '')
    .replace(/[:@].*$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
  if (imageName.safeParse(name).success) return name
  throw new UsageError(
    wanted === undefined
      ? `${path}: is missing: name an image there, or with --image`
      : `${path}: ${shown(wanted)} names no image: name one with --image`,
  )
}

/** Formats any value as one short line. */
function shown(value: unknown): string {
  const whole =
    typeof value === 'string' && /^[\w./:-]+$/.test(value) ? value : JSON.stringify(value)
  return whole === undefined ? 'nothing' : whole.length > 80 ? `${whole.slice(0, 80)}...` : whole
}
