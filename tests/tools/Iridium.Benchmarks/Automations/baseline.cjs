// The benchmark's handler in DBOS or Graphile Worker: node baseline.cjs NAME DATABASE_URL PORT RECEIVER_URL
const http = require("node:http");
const { json } = require("node:stream/consumers");
const installed = require("node:module").createRequire(`${process.env.IRIDIUM_AUTOMATIONS}/`);
const [name, database, port, receiver] = process.argv.slice(2);

function notify({ data }) {
  return new Promise((resolve, reject) => {
    const request = http.request(`${receiver}/${data.number}`, { method: "POST" });
    request.on("response", (response) => response.resume().on("end", resolve));
    request.on("error", reject);
    request.end(JSON.stringify({ shop: "t0", item: data.item }));
  });
}

// Each returns a function that stores an event. With the default polling interval and concurrency, they would mostly wait.
const systems = {
  async DBOS() {
    const { DBOS } = installed("@dbos-inc/dbos-sdk");
    const handler = (event) => DBOS.runStep(() => notify(event), { name: "notify" });
    const workflow = DBOS.registerWorkflow(handler, { name: "handler" });
    DBOS.setConfig({ name: "automations", systemDatabaseUrl: database, logLevel: "error", runAdminServer: false });
    await DBOS.launch();
    await DBOS.registerQueue("orders", { minPollingIntervalMs: 50 });
    return (event) => DBOS.startWorkflow(workflow, { workflowID: event.id, queueName: "orders" })(event);
  },
  async "Graphile Worker"() {
    const { run, Logger } = installed("graphile-worker");
    const logger = new Logger(() => (level, message) => level === "error" && console.error(message));
    const runner = await run({ connectionString: database, concurrency: 24, maxPoolSize: 24, logger, taskList: { notify } });
    return (event) => runner.addJob("notify", event);
  },
};

systems[name]().then((publish) => {
  const server = http.createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    if (request.method === "POST") await publish(await json(request));
    response.end();
  });
  server.listen(port, "127.0.0.1");
});
