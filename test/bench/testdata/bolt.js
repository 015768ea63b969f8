// What a team would write with Slack's own framework: the command is appended to a file and on disk, then acknowledged.
// Arguments: ADDRESS FILE SECRET
const { App } = require('@slack/bolt');
const { open } = require('node:fs/promises');

(async () => {
  const [address, path, signingSecret] = process.argv.slice(2);
  const file = await open(path, 'a');
  const app = new App({
    signingSecret,
    authorize: async () => ({ botToken: 'xoxb-bench', botId: 'B0', botUserId: 'U0' }), // asks Slack nothing
    endpoints: '/slack/commands',
    customRoutes: [{ path: '/readyz', method: 'GET', handler: (_, res) => res.end() }],
  });
  app.command('/als', async ({ command, ack }) => {
    await file.write(JSON.stringify(command) + '\n');
    await file.datasync();
    await ack('taken');
  });
  const [host, port] = address.split(':');
  await app.start({ host, port: Number(port) });
})();
