/** What a deploy sets outside the project's disk. Snapshots and backups store it with the disk. */
import type { AbortOptions } from '@mycelium/interface'
import { LAN_COMMANDS } from '@mycelium/vms'
import * as z from 'zod'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

const schema = z.object({
  stage: z.enum(['deploying', 'deployed']).catch('deploying'),
  isShared: z.boolean().optional(),
  lacksAddress: z.boolean().optional(),
  shape: z.string().optional(),
  shares: z.array(z.string()).optional(),
  sharePaths: z.record(z.string(), z.string()).optional(),
  ...LAN_COMMANDS['house.publish'].input.unwrap().pick({ ports: true, outgoing: true }).shape,
})

export type Deployment = z.output<typeof schema>

/** Returns undefined for anything else, such as the details of a snapshot of another origin. */
export const parseDeployment = (value: unknown): Deployment | undefined =>
  schema.safeParse(value).data

export async function deploymentOf(
  { call }: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<Deployment> {
  const { vms } = await call('house.list', {}, options)
  const { ports = [], outgoing } = vms.find(({ vm }) => vm === record.name) ?? {}
  return schema.parse({ ...record, ports, outgoing })
}

/** Returns the fields of a record. Those that the deployment lacks are cleared. */
export function fieldsOf(deployment: Deployment): Partial<ProjectRecord> {
  const { stage, isShared, lacksAddress, shape, shares, sharePaths } = deployment
  return { stage, isShared, lacksAddress, shape, shares, sharePaths }
}

/** Makes the record and the published ports those of an earlier deployment. */
export async function returnTo(
  context: Context,
  record: ProjectRecord,
  deployment: Deployment,
  options: AbortOptions,
): Promise<void> {
  const now = await deploymentOf(context, record, options)
  await context.records.change(record, () => fieldsOf(deployment), options)
  const [wanted, present] = [deployment, now].map(publicationOf)
  if (wanted === undefined || JSON.stringify(wanted) === JSON.stringify(present)) return
  const { name: vm } = record
  if (wanted.ports.length + wanted.outgoing.length === 0)
    await context.call('house.unpublish', { vm }, options)
  else await context.call('house.publish', { vm, ...wanted }, options)
}

function publicationOf({ ports, outgoing = [], isShared = false }: Deployment) {
  return { ports, outgoing, isShared }
}
