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

const server = http2.createServer(restate.createEndpointHandler({ services: [counter] }));
server.listen(0, "127.0.0.1", () => console.log(server.address().port));
