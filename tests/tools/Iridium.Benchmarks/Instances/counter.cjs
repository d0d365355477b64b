// The counter as a virtual object of Restate. It prints its port when it listens.
const http2 = require("node:http2");
const restate = require("@restatedev/restate-sdk");

const counter = restate.object({
  name: "counter",
  handlers: {
    add: async (context, number) => {
      const total = ((await context.get("total")) ?? 0) + number;
      context.set("total", total);
      return total;
    },
  },
});

const workflow = restate.workflow({
  name: "workflow",
  handlers: {
    run: async (context, number) => {
      for (const step of ["reserve", "charge", "ship"]) number = await context.run(step, () => number);
      return number;
    },
  },
});

const server = http2.createServer(restate.createEndpointHandler({ services: [counter, workflow] }));
server.listen(0, "127.0.0.1", () => console.log(server.address().port));
