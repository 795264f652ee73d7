/** The file in which a node keeps its registrations across restarts. */
import { join } from 'node:path'
import { readStateFile, writeStateFile } from '@mycelium/component'
import * as z from 'zod'
import { registration, type StoredRegistration } from './commands.ts'

export const storePath = (folder: string): string => join(folder, 'registrations.json')

/** Rejects if the file is unreadable or malformed. */
export async function readRegistrations(folder: string): Promise<readonly StoredRegistration[]> {
  const bytes = await readStateFile(storePath(folder))
  if (bytes === undefined) return []
  const file = z.object({ registrations: z.array(registration) })
  return file.parse(JSON.parse(Buffer.from(bytes).toString())).registrations
}

export async function writeRegistrations(
  folder: string,
  registrations: readonly StoredRegistration[],
): Promise<void> {
  await writeStateFile(storePath(folder), JSON.stringify({ registrations }))
}
