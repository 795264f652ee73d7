/** Reads the descriptor and the manifest of an OVA (DMTF DSP0243). It expands no DTD. */
import { textOf } from './marks.ts'
import type { OwnLoader } from './own-loader.ts'
import { listed, quoted, Refusal } from './refusal.ts'

/** The size of the machine that an OVA was made for, as far as it says. */
export interface ApplianceSize {
  readonly cpus?: number
  readonly memoryMebibytes?: number
}

export interface Ovf {
  readonly diskName: string
  readonly firmware: OwnLoader['firmware'] | undefined
  readonly size: ApplianceSize
}

export interface ListedChecksum {
  readonly name: string
  readonly algorithm: string
  readonly digest: string
}

/** The values of `ResourceType` in CIM_ResourceAllocationSettingData. */
const RESOURCE = { processor: '3', memory: '4' } as const
const PREFIX = String.raw`(?:[\w.-]{1,64}:)?`
const ESCAPES = new Map(Object.entries({ amp: '&', apos: "'", gt: '>', lt: '<', quot: '"' }))
const ALGORITHMS: Readonly<Record<number, string>> = { 40: 'sha1', 64: 'sha256', 128: 'sha512' }

/** @throws {Refusal} unless it describes exactly one disk */
export function readOvf(content: Uint8Array): Ovf {
  const xml = textOf(content).replaceAll(/<!--.*?(?:-->|$)/gs, '')
  const files = new Map(
    tagsOf(xml, 'File').map((tag) => [valueOf(tag, 'id'), valueOf(tag, 'href')]),
  )
  const disks = tagsOf(xml, 'Disk').map((tag) => files.get(valueOf(tag, 'fileRef')))
  if (disks.length > 1) throw severalDisks(disks.map((name) => name ?? 'an empty one'))
  const [diskName] = disks
  if (!diskName) throw new Refusal('its OVF names no file of a disk')
  return { diskName, firmware: firmwareOf(xml), size: sizeOf(xml) }
}

export function severalDisks(names: readonly string[]): Refusal {
  const fix = 'unpack it, and import the disk that boots'
  return new Refusal(`it has ${names.length} disks (${listed(names)}), and a VM has one: ${fix}`)
}

/** Reads the lines `SHA256(NAME)= DIGEST` of a manifest, and those that sha256sum writes. */
export function readChecksums(content: Uint8Array): readonly ListedChecksum[] {
  const lines = textOf(content)
    .split(/[\r\n]/)
    .map((line) => line.trim())
  return lines
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const match =
        /^SHA[\d-]+\s*\((?<name>.+)\)\s*=\s*(?<digest>[\da-f]+)$/i.exec(line) ??
        /^(?<digest>[\da-f]+) [ *](?<name>.+)$/i.exec(line)
      const { name = '', digest = '' } = match?.groups ?? {}
      const algorithm = ALGORITHMS[digest.length]
      if (!algorithm)
        throw new Refusal(`the line ${quoted(line)} of its manifest is not a checksum`)
      return { name, algorithm, digest: digest.toLowerCase() }
    })
}

/** The standard has no place for the firmware, so VMware and VirtualBox each have their own. */
function firmwareOf(xml: string): Ovf['firmware'] {
  const settings = tagsOf(xml, '(?:Extra)?Config').filter(
    (tag) => valueOf(tag, 'key') === 'firmware',
  )
  const [name] = [
    ...settings.map((tag) => valueOf(tag, 'value')),
    ...tagsOf(xml, 'Firmware').map((tag) => valueOf(tag, 'type')),
  ]
  if (!name) return undefined
  return /efi/i.test(name) ? 'uefi' : 'bios'
}

function sizeOf(xml: string): ApplianceSize {
  const items = xml.split(new RegExp(String.raw`</${PREFIX}Item\s*>`))
  const [processor = '', memory = ''] = [RESOURCE.processor, RESOURCE.memory].map((type) =>
    items.find((item) => contentOf(item, 'ResourceType') === type),
  )
  const cpus = Number(contentOf(processor, 'VirtualQuantity'))
  const unit = unitBytesOf(contentOf(memory, 'AllocationUnits') || 'MB')
  const memoryMebibytes = Math.ceil((Number(contentOf(memory, 'VirtualQuantity')) * unit) / 2 ** 20)
  const isCount = (value: number): boolean => Number.isSafeInteger(value) && value > 0
  return { ...(isCount(cpus) && { cpus }), ...(isCount(memoryMebibytes) && { memoryMebibytes }) }
}

/** Reads a unit such as `byte * 2^20`, `MegaBytes` or `GB`. */
function unitBytesOf(unit: string): number {
  const [, base, power] = /(2|10) ?\^ ?(\d+)/.exec(unit) ?? []
  if (base !== undefined) return Number(base) ** Number(power)
  return 1_024 ** ('kmg'.indexOf(unit.charAt(0).toLowerCase()) + 1)
}

function tagsOf(xml: string, name: string): readonly string[] {
  return xml.match(new RegExp(String.raw`<${PREFIX}${name}\s[^<>]*>`, 'g')) ?? []
}

function valueOf(tag: string, attribute: string): string {
  const pattern = new RegExp(String.raw`\s${PREFIX}${attribute}\s*=\s*(["'])(.*?)\1`)
  const value = pattern.exec(tag)?.[2] ?? ''
  return value.replaceAll(/&(\w+);/g, (whole, name: string) => ESCAPES.get(name) ?? whole)
}

function contentOf(xml: string, name: string): string {
  return new RegExp(String.raw`<${PREFIX}${name}(?:\s[^<>]*)?>([^<]*)`).exec(xml)?.[1]?.trim() ?? ''
}
