/**
 * A deployment is what a deploy sets outside the project's disk: ports, names, private networks and
 * some fields of the record. Snapshots and backups store it with the disk.
 */
import type { AbortOptions } from '@mycelium/interface'
import { LAN_COMMANDS } from '@mycelium/lan'
import { attachment } from '@mycelium/names'
import * as z from 'zod'
import type { Context } from '../context.ts'
import { gitOrigin } from '../schemas/git.ts'
import { storedSite } from '../schemas/https.ts'
import { returnToSite } from '../https/sites.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import type { ProjectRecord } from '../store.ts'
import { schedule } from '../schemas/updates.ts'

const schema = z.object({
  stage: z.enum(['deploying', 'deployed']).catch('deploying'),
  isShared: z.boolean().optional(),
  lacksAddress: z.boolean().optional(),
  networks: z.array(attachment).optional(),
  shape: z.string().optional(),
  https: storedSite.optional(),
  shares: z.array(z.string()).optional(),
  sharePaths: z.record(z.string(), z.string()).optional(),
  git: gitOrigin.optional(),
  optionalPorts: z.array(z.string()).optional(),
  ...LAN_COMMANDS['house.publish'].input.unwrap().pick({ ports: true, outgoing: true }).shape,
})

const detailsSchema = schema.extend({
  /** The disk has the earlier version too, so a snapshot also stores what belongs to that. */
  previous: z.unknown().optional(),
  /** The project's own windows for updates. A restore sets them, and a rollback does not. */
  schedule: schedule.optional().catch(undefined),
})

export type Deployment = z.output<typeof schema>
/** The details of a project's snapshot. */
export type Details = z.output<typeof detailsSchema>

/** Returns undefined for anything else, such as the details of a snapshot of another origin. */
export const parseDeployment = (value: unknown): Deployment | undefined =>
  schema.safeParse(value).data

/** Like {@link parseDeployment}. */
export const parseDetails = (value: unknown): Details | undefined =>
  detailsSchema.safeParse(value).data

export async function readDetails(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<Details> {
  const { previous, updates: { schedule: own = {} } = {} } = record
  // The disk is ahead of the record and the ports until they are published.
  const due = record.underway?.kind === 'publish' && parseDetails(record.underway.details)
  const details = due || { ...(await readDeployment(context, record, options)), previous }
  return { ...details, schedule: own }
}

/** Returns the deployment that is in effect now. */
export async function readDeployment(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<Deployment> {
  const { vms } = await context.call('house.list', {}, options)
  const { ports = [], outgoing } = vms.find(({ vm }) => vm === record.name) ?? {}
  const networks = await new ProjectNetworks(context, record).read(options)
  return schema.parse({ ...record, networks, ports, outgoing })
}

/** Returns the fields of a record. Those that the deployment lacks are cleared. */
export function recordFieldsOf(deployment: Deployment): Partial<ProjectRecord> {
  const { stage, isShared, lacksAddress, shape, https, shares, sharePaths, git } = deployment
  const { optionalPorts } = deployment
  return { stage, isShared, lacksAddress, shape, https, shares, sharePaths, git, optionalPorts }
}

/** Makes the record and the published ports those of an earlier deployment. */
export async function returnToDeployment(
  context: Context,
  record: ProjectRecord,
  details: Details,
  options: Parameters<typeof returnToSite>[2],
): Promise<void> {
  const present = await readDeployment(context, record, options)
  if (JSON.stringify(portSettingsOf(details)) !== JSON.stringify(portSettingsOf(present)))
    await publishPorts(context, record, details, options)
  const https = await returnToSite(context, { ...details, name: record.name }, options)
  await new ProjectNetworks(context, record).returnTo(details.networks, options)
  const fields = {
    ...recordFieldsOf(details),
    https,
    previous: details.previous,
    pending: undefined,
  }
  await context.records.change(record, () => fields, options)
}

type Publication = Pick<Deployment, 'ports' | 'outgoing' | 'isShared'>

/** Publishes exactly these ports, and returns the host name or address that clients use, if any. */
export async function publishPorts(
  { call, records }: Context,
  record: ProjectRecord,
  publication: Publication,
  options: AbortOptions,
): Promise<string | undefined> {
  const { name: vm } = record
  const wanted = portSettingsOf(publication)
  let host: string | undefined
  if (wanted.ports.length + wanted.outgoing.length > 0)
    ({ host } = await call('house.publish', { vm, ...wanted }, options))
  else if ((await call('house.list', {}, options)).vms.some((one) => one.vm === vm))
    await call('house.unpublish', { vm }, options)
  // The record comes last, because its `isShared` tells a repeated call what is published.
  await records.change(record, () => ({ isShared: publication.isShared }), options)
  return host
}

function portSettingsOf({ ports, outgoing = [], isShared = false }: Publication) {
  return { ports, outgoing, isShared }
}
