-- As much of a reminder table as Orleans' ADO.NET provider needs to write and read reminders.
CREATE TABLE OrleansRemindersTable (
    ServiceId text, GrainId text, ReminderName text, StartTime timestamptz(3), Period bigint, GrainHash integer, Version integer
);

INSERT INTO OrleansQuery (QueryKey, QueryText) VALUES (
    'UpsertReminderRowKey',
    'INSERT INTO OrleansRemindersTable VALUES (@ServiceId, @GrainId, @ReminderName, @StartTime, @Period, @GrainHash, 0) RETURNING Version'
);

INSERT INTO OrleansQuery (QueryKey, QueryText)
SELECT name, action || ' FROM OrleansRemindersTable WHERE ServiceId = @ServiceId AND ' || condition
FROM (VALUES
    ('ReadReminderRowsKey', 'SELECT *', 'GrainId = @GrainId'),
    ('ReadReminderRowKey', 'SELECT *', 'GrainId = @GrainId AND ReminderName = @ReminderName'),
    ('ReadRangeRows1Key', 'SELECT *', 'GrainHash > @BeginHash AND GrainHash <= @EndHash'),
    ('ReadRangeRows2Key', 'SELECT *', '(GrainHash > @BeginHash OR GrainHash <= @EndHash)'),
    ('DeleteReminderRowKey', 'DELETE', 'GrainId = @GrainId AND ReminderName = @ReminderName RETURNING 1'),
    ('DeleteReminderRowsKey', 'DELETE', 'true')
) AS queries (name, action, condition);
