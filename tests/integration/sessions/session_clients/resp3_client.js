// node-redis with its defaults, and so with RESP3. Argument: host:port of any node.
const assert = require('node:assert')
const {createClient, createCluster} = require('redis')

async function main(url) {
    const client = await createClient({url: `${url}/4`}).connect()
    assert.equal((await client.clientInfo()).resp, 3)
    await client.hSet('user', 'name', 'ann')
    assert.equal((await client.hGetAll('user')).name, 'ann')
    assert.deepEqual(await client.multi().incr('n').get('nothing').exec(), [1, null])
    const heard = new Promise(resolve => client.subscribe('resp3', resolve))
    await client.publish('resp3', 'hello')
    assert.equal(await heard, 'hello')
    await client.close()

    const cluster = await createCluster({rootNodes: [{url}]}).connect()
    for (let i = 0; i < 20; ++i) {
        await cluster.set(`node:${i}`, `${i}`)
        assert.equal(await cluster.get(`node:${i}`), `${i}`)
    }
    await cluster.close()
}

main(`redis://${process.argv[2]}`).catch(error => {
    console.error(error)
    process.exit(1)
})
