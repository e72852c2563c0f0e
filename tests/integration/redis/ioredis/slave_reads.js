// Writes through ioredis in cluster mode, and reads from the slaves that the cluster lists.
// Arguments: host and port of any node.
'use strict'

const assert = require('node:assert')
const Redis = require('ioredis')

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

async function main (host, port) {
  const cluster = new Redis.Cluster([{ host, port: Number(port) }], {
    scaleReads: 'slave',
    clusterRetryStrategy: (times) => (times > 20 ? null : 100)
  })
  cluster.on('error', (error) => { throw error })
  try {
    const keys = Array.from({ length: 100 }, (_, i) => `scaled:${i}`)
    const expected = keys.map((_, i) => `${process.pid}-${i}`)
    await Promise.all(keys.map((key, i) => cluster.set(key, expected[i])))
    const slaves = cluster.nodes('slave')
    assert(slaves.length >= 2, 'the cluster lists its slaves')
    // Each connection is a session of its own, so a slave may be a little behind.
    const begin = Date.now()
    let values
    do {
      values = await Promise.all(keys.map((key) => cluster.get(key)))
      if (expected.every((value, i) => value === values[i])) break
      await sleep(10)
    } while (Date.now() < begin + 20000)
    assert.deepStrictEqual(values, expected)
    console.log(`ioredis: ${slaves.length} slaves have all writes after ${Date.now() - begin} ms`)
  } finally {
    cluster.disconnect()
  }
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error)
  process.exit(1)
})
