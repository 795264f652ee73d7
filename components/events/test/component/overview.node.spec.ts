import { expect, it } from 'vitest'
import { openEvents } from './events-kit.ts'

it('says that all is well, and which machine may not fail', async () => {
  const { one, two, service, run } = await openEvents()
  service.needs = two.id
  const { exitCode, stdout } = await run(one, 'overview')
  expect(exitCode).toBe(0)
  expect(stdout).toContain(`All is well. Any one machine may fail, except ${two.id}.`)
  expect(stdout).toMatch(new RegExp(`${two.id} +up +no +photos stops`))
})

it('fails with a dead machine first, then the gravest finding, each with its remedy', async () => {
  const { one, three, service, run } = await openEvents()
  service.state = 'down'
  await three.kill()
  const { exitCode, stdout } = await run(one, 'overview')
  expect(exitCode).toBe(1)
  expect(stdout).toMatch(/^\w+ is unreachable\. The project photos is down\. /)
  expect(stdout).toMatch(
    /warning +\w+ is unreachable\.\n +-> check its power.*\ncritical.*\n +-> start it/,
  )
})

it('never calls a network well that it could not check', async () => {
  const { network, one, two, three, service, time } = await openEvents()
  const overviewOf = (node: typeof one) => time.during(node.call('overview.show'))
  const unchecked = (level: string, words: string) => ({
    level,
    isComplete: false,
    verdict: expect.stringContaining(words) as string,
  })
  service.failure = 'the disk hangs'
  expect(await overviewOf(one)).toMatchObject(unchecked('warning', 'cannot check the services.'))
  delete service.failure
  two.disconnect()
  expect(await overviewOf(two)).toMatchObject(unchecked('critical', 'no working majority'))
  await network.revoke(three)
  expect(await overviewOf(three)).toMatchObject(unchecked('critical', 'has been removed'))
})
