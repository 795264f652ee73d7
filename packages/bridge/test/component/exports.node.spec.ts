import { expect, it } from 'vitest'
import { dial, openNetworks, problemsOf } from './bridges-kit.ts'
import { ADDRESSES } from './guests.ts'

const ENDED = /ended|ECONNRESET/

it("leads a light node's port to an export, until either side withdraws it", async () => {
  const { home, away, time, localPort, pair } = await openNetworks(['full'], ['full', 'light'])
  await pair()
  const importing = `bridge import garden photos --listen 127.0.0.1:${localPort}`
  await expect(away.say(importing)).rejects.toThrow('garden does not export photos')
  expect(await home.say('bridge export parents photos:80 --mbit 10')).toContain(': healthy')
  await away.say(`${importing} --node ${away.two.id}`)
  const first = await time.until(async () => {
    const client = dial(localPort)
    await client.echo('a')
    return client
  })
  expect(await home.say('bridge')).toMatch(/photos +photos:80 +10 Mbit\/s +healthy/)
  expect(await away.say('bridge')).toMatch(/photos +80 +healthy +at 127/)
  await home.say('bridge unexport parents photos')
  await time.pass(1_000)
  await expect(time.during(first.echo('b'))).rejects.toThrow(ENDED)
  await home.say('bridge export parents photos:80')
  const second = dial(localPort)
  expect(await time.during(second.echo('c'))).toBe('c')
  await away.say('bridge unimport garden photos')
  await time.pass(1_000)
  await expect(time.during(second.echo('d'))).rejects.toThrow(ENDED)
})

it('opens an import only to the projects that it names', async () => {
  const { home, away, time, pair } = await openNetworks()
  const { guests } = away
  await away.one.call('namespace.create', { name: 'shop' })
  await pair()
  await home.say('bridge export parents photos:80')
  expect(await away.say('bridge import garden photos --for till')).toContain(
    'to till at photos.garden.internal:80',
  )
  const name = 'photos.garden.internal'
  expect(guests.resolve({ name, asker: ADDRESSES.till })).toHaveLength(1)
  expect(guests.resolve({ name, asker: ADDRESSES.photos })).toEqual([])
  const port = guests.redirects[0]?.localPort
  const allowed = dial(port, ADDRESSES.till)
  expect(await time.during(allowed.echo('a'))).toBe('a')
  await expect(time.during(dial(port, ADDRESSES.photos).echo('a'))).rejects.toThrow(ENDED)
  guests.hasInterface = false
  await time.until(() => expect(problemsOf(away.one)).toContain('has no TAP interface'))
  guests.hasInterface = true
  await away.say('bridge unimport garden photos')
  await expect(time.during(allowed.echo('b'))).rejects.toThrow(ENDED)
  await time.until(() => expect(guests.redirects).toEqual([]))
})

it('does not pass an export on to a guest of its name in another namespace', async () => {
  const { home, away, time, localPort, pair } = await openNetworks()
  await pair()
  await home.one.call('namespace.create', { name: 'shop' })
  await home.say('bridge export parents till:80')
  await away.say(`bridge import garden till --listen 127.0.0.1:${localPort}`)
  home.guests.definitions = [{ name: 'till', namespace: 'other', network: {}, gateways: [] }]
  await expect(time.during(dial(localPort).echo('a'))).rejects.toThrow(ENDED)
  await time.until(async () => expect(await away.say('bridge')).toMatch(/till +80 +failing/))
})

it('lets the other side of a read-only bridge see an export, but not import it', async () => {
  const { home, away, time, pair } = await openNetworks()
  await pair()
  await home.say('bridge set parents --kind read-only')
  await home.say('bridge export parents photos:80')
  await time.until(async () => expect(await away.say('bridge')).toContain('healthy, read-only'))
  await expect(away.say('bridge import garden photos')).rejects.toThrow('only the name')
})

it('refuses exports that would open too much, and keeps the namespace of a grant', async () => {
  const { home, invite } = await openNetworks()
  await invite()
  await home.one.call('namespace.create', { name: 'shop' })
  const offer = (words: string) => home.say(`bridge export parents ${words}`)
  await expect(offer('photos:2375')).rejects.toThrow('a private port')
  await expect(offer('service:mycelium-access')).rejects.toThrow('no node has')
  await expect(offer('commands --grant network=admin')).rejects.toThrow('cannot be admin')
  await expect(offer('commands --grant shop=read')).rejects.toThrow('only a full bridge')
  await offer('photos:80')
  await expect(offer('photos:81')).rejects.toThrow('photos:80 is exported as photos')
  await home.say('bridge set parents --kind full')
  await offer('commands --grant shop=read')
  const remove = () => home.one.call('namespace.remove', { name: 'shop' })
  await expect(remove()).rejects.toThrow('the bridge parents still has a role in shop')
  await home.say('bridge unexport parents commands')
  await remove()
})
