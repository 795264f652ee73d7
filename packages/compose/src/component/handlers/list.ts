import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { describe } from '../describe.ts'

/** Describes one project, or all of them. */
export async function list(
  context: Context,
  { name }: Input<'project.list'>,
  signal: AbortSignal,
): Promise<Result<'project.list'>> {
  const { records, call } = context
  const all =
    name === undefined ? await records.list({ signal }) : [await records.get(name, { signal })]
  const lan = await call('house.list', {}, { signal })
  return {
    projects: await Promise.all(all.map((one) => describe(context, one, lan, { signal }))),
  }
}
