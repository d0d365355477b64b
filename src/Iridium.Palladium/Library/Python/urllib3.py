# Only what configures the retries of requests.
from urllib3.util.retry import Retry
