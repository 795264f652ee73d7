/** Kills the members of `examples/scheduler` one at a time, while the others accept jobs. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { freePorts } from '../../test-support/member-process.ts'
import { type Member, Members, type Project } from './members.ts'

/** The number of jobs that each member gets just before a kill. */
const BURST = 10

/** Checks that every accepted job gets exactly one result, and that no epoch repeats. */
export async function survivesKills(project: Project): Promise<void> {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).toSorted()
  const env = { CLUSTER_SECRET: randomBytes(16).toString('hex') }
  const argsOf = (own: string): string[] => [own, ...addresses.filter((one) => one !== own)]
  await using members = new Members(
    project,
    addresses.map((own) => ({ args: argsOf(own), env })),
  )
  const { all } = members
  let jobsCount = 0
  const submit = (member: Member): string => {
    const job = `job-${++jobsCount}`
    member.send(job)
    return job
  }

  for (const member of all) member.start()
  for (let kill = 0; kill < project.kills; kill++) {
    await untilSettled(members)
    // The victims are the leader, the founder with its directory, and any member, in turn. The last
    // loses its directory every other time.
    const leader = await members.until('a leader', () => leaderOf(all))
    const victim = [leader, all[0], all[Math.floor(kill / 3) % 3]][kill % 3] as Member
    const isWiped = kill % 3 === 1 || kill % 6 === 5
    const jobs = all.map((member) => Array.from({ length: BURST }, () => submit(member)))
    const first = jobs[all.indexOf(victim)]?.[0] ?? ''
    await members.until('a response to a job', () => responseTo(victim, first))
    await victim.kill()
    if (isWiped) victim.wipe()

    const survivor = all.find((member) => member !== victim) as Member
    let job = submit(survivor)
    await members.until('a job that is done without the killed member', () => {
      if (responseTo(survivor, job) === 'unconfirmed') job = submit(survivor)
      return resultsIn(survivor.linesSinceStart).has(job)
    })
    victim.start()
  }
  await untilSettled(members)

  const lines = all.flatMap((member) => member.lines)
  const results = resultsIn(lines)
  for (const [job, texts] of results) assert.equal(texts.size, 1, `${job} has several results`)
  const epochs = valuesAfter('leading', lines)
  assert.equal(new Set(epochs).size, epochs.length, `an epoch repeats in ${epochs.join()}`)
  assert.ok(epochs.length > 1 && results.size >= project.kills, 'too little has happened')
}

/** Waits until each member is a voter, and has read the result of every accepted job. */
async function untilSettled(members: Members): Promise<void> {
  await members.until('all members to be ready, and to have all results', () => {
    const accepted = members.all.flatMap(({ lines }) => valuesAfter('accepted', lines))
    return members.all.every(({ linesSinceStart }) => {
      const results = resultsIn(linesSinceStart)
      return linesSinceStart.includes('ready') && accepted.every((job) => results.has(job))
    })
  })
}

/** Returns the running member that has led with the highest epoch of all. */
function leaderOf(all: readonly Member[]): Member | undefined {
  const epochsOf = (lines: readonly string[]): number[] =>
    valuesAfter('leading', lines).map((epoch) => Number.parseInt(epoch))
  const highest = Math.max(...all.flatMap(({ lines }) => epochsOf(lines)))
  return all.find(({ linesSinceStart }) => epochsOf(linesSinceStart).includes(highest))
}

function responseTo({ lines }: Member, job: string): string | undefined {
  return ['accepted', 'unconfirmed'].find((word) => valuesAfter(word, lines).includes(job))
}

/** Returns the second word of each line that begins with `word`. */
function valuesAfter(word: string, lines: readonly string[]): string[] {
  return lines.filter((line) => line.startsWith(`${word} `)).map((line) => line.split(' ')[1] ?? '')
}

/** Returns the different results that were printed for each job. */
function resultsIn(lines: readonly string[]): Map<string, Set<string>> {
  const results = new Map<string, Set<string>>()
  for (const line of lines) {
    const [, job, result = ''] = /^done\/(\S+) (.*)$/.exec(line) ?? []
    if (job !== undefined) results.set(job, (results.get(job) ?? new Set<string>()).add(result))
  }
  return results
}
